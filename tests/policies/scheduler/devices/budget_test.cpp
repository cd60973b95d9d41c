#include "tests/policies/api/devices/devices.hpp"
#include <fmt/format.h>
#include <random>
#include <span>

namespace troupe::policies::dra {
namespace {

/// An independent model of a pool with one counter, whose devices have one capacity.
struct pool_model {
  struct part {
    std::int64_t counter, capacity;
    bool shareable;
  };
  struct use {
    std::size_t device;
    std::int64_t amount;
  };
  std::int64_t counter;
  std::vector<part> parts = {};

  [[nodiscard]] bool allows(const std::vector<use>& uses) const {
    std::map<std::size_t, std::int64_t> used;
    auto left = counter;
    for (const auto& each : uses) {
      const auto& p = parts.at(each.device);
      if (used.contains(each.device) && !p.shareable) return false;
      if (!used.contains(each.device)) left -= p.counter;
      used[each.device] += each.amount;
      if (used[each.device] > p.capacity) return false;
    }
    return left >= 0;
  }

  /// Tries every assignment of devices to the requests.
  [[nodiscard]] bool can_add(std::vector<use> uses, std::span<const std::int64_t> requests) const {
    if (requests.empty()) return allows(uses);
    for (uses.push_back({0, requests.front()}); uses.back().device < parts.size(); ++uses.back().device)
      if (can_add(uses, requests.subspan(1))) return true;
    return false;
  }
};

struct device_budget_test : with_devices {
  void publish(const pool_model& model, const std::string& set = "gpu") {
    const std::string of_pool = "'name':'p','resourceSliceCount':2";
    std::vector<std::string> devices(model.parts.size());
    for (std::size_t i = 0; i < devices.size(); ++i)
      devices[i] = fmt::format("{{'name':'{}','allowMultipleAllocations':{},'capacity':{{'m':{{'value':'{}'}}}},"
                               "'consumesCounters':[{{'counterSet':'gpu','counters':{{'c':{{'value':'{}'}}}}}}]}}",
                               i, model.parts[i].shareable, model.parts[i].capacity, model.parts[i].counter);
    offer(slice("devices", fmt::format("{}", fmt::join(devices, ",")), "'nodeName':'n1'", of_pool));
    offer(slice("counters", "",
                fmt::format("'nodeName':'n1','sharedCounters':[{{'name':'{}','counters':{{'c':{{'value':'{}'}}}}}}]",
                            set, model.counter),
                of_pool));
  }
  std::string request(const std::vector<std::int64_t>& sizes) {
    std::vector<std::string> requests(sizes.size());
    for (std::size_t i = 0; i < sizes.size(); ++i)
      requests[i] = exactly(fmt::format("r{}", i), fmt::format(",'capacity':{{'requests':{{'m':'{}'}}}}", sizes[i]));
    last.clear();
    return given({claim_for(fmt::format("{}", fmt::join(requests, ",")))});
  }
  api::object_ptr store_last(const std::string& name) {
    auto body = claim_for("", "", name)->body();
    api::set_at(body, {"status", "allocation"}, last);
    auto claim = api::object::make(std::move(body));
    all.change(claims_type, nullptr, claim);
    return claim;
  }
};

TEST_F(device_budget_test, detects_overlapping_partitions_and_missing_counters) {
  const pool_model model{2, {{2, 8, false}, {1, 4, false}, {1, 4, false}}};
  publish(model, "other");
  EXPECT_THAT(request({1}), testing::HasSubstr("invalid"));
  publish(model);
  EXPECT_EQ(request({1, 1}), "r0=1 r1=2");
  const auto halves = store_last("halves");
  EXPECT_THAT(request({8}), testing::HasSubstr("shared counters"));
  all.change(claims_type, nullptr, holder_of("late", "0"));
  EXPECT_TRUE(all.is_contested(*halves));
}

TEST_F(device_budget_test, detects_overcommitted_shares) {
  publish({1, {{1, 8, true}}});
  EXPECT_EQ(request({2, 3}), "r0=0 r1=0");
  const auto results = resourcev1::allocation_result(last).devices().results();
  EXPECT_NE(results[0].share_id(), results[1].share_id());
  EXPECT_EQ(results[0].share_id().value_or("").size(), 36U);
  EXPECT_FALSE(all.is_contested(*store_last("first")));
  EXPECT_TRUE(all.is_contested(*store_last("second")));
}

TEST_F(device_budget_test, never_overallocates_and_finds_every_possible_allocation) {
  int successes = 0, failures = 0;
  for (unsigned seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const auto up_to = [&](unsigned limit) { return static_cast<std::int64_t>(random() % limit) + 1; };
    pool_model model{up_to(12)};
    model.parts.resize(5);
    std::ranges::generate(model.parts, [&] { return pool_model::part{up_to(5) - 1, up_to(12), up_to(2) == 1}; });
    publish(model);
    std::map<std::string, std::vector<pool_model::use>> held;
    const auto all_uses = [&] {
      std::vector<pool_model::use> out;
      for (const auto& each : held)
        out.insert(out.end(), each.second.begin(), each.second.end());
      return out;
    };
    const auto release = [&](const std::string& name) {
      all.withdraw({"n", name});
      all.change(claims_type, claim_for("", "", name), nullptr);
    };
    for (int round = 0; round < 20; ++round) {
      const auto name = std::to_string(up_to(4));
      release(name);
      held.erase(name);
      std::vector<std::int64_t> sizes(static_cast<std::size_t>(up_to(3)));
      std::ranges::generate(sizes, [&] { return up_to(5); });
      const auto outcome = request(sizes);
      ASSERT_EQ(!last.empty(), model.can_add(all_uses(), sizes)) << outcome;
      ++(last.empty() ? failures : successes);
      if (last.empty()) continue;
      const auto results = resourcev1::allocation_result(last).devices().results();
      for (std::size_t i = 0; i < sizes.size(); ++i)
        held[name].push_back({std::stoul(std::string(results[i].device())), sizes[i]});
      ASSERT_TRUE(model.allows(all_uses())) << outcome;
      all.assume({"n", name}, last);
      if (up_to(2) == 1) continue; // The write stays in flight.
      ASSERT_FALSE(all.is_contested(*store_last(name)));
    }
    for (const auto& each : held)
      release(each.first);
  }
  EXPECT_GT(std::min(successes, failures), 200);
}

TEST_F(device_budget_test, a_hopeless_search_for_shares_ends) {
  publish({20, std::vector<pool_model::part>(20, {1, 3, true})});
  EXPECT_THAT(request(std::vector<std::int64_t>(21, 2)), testing::HasSubstr("took too long"));
  EXPECT_LT(spent, search_work_max + 1000);
}

} // namespace
} // namespace troupe::policies::dra
