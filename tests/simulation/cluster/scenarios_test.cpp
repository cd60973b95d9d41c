#include "actors/framework/base/probe.hpp"
#include "policies/diagnostics/chaos/features.hpp"
#include "policies/diagnostics/chaos/placement.hpp"
#include "tools/chaos/scenario_run.hpp"
#include "tools/chaos/simulated_run.hpp"
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

namespace troupe::tools::chaos {
namespace {

std::uint64_t number_from_environment(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text ? std::strtoull(text, nullptr, 10) : otherwise;
}

std::vector<std::string> shipped() {
  std::vector<std::string> out;
  for (auto& f : std::filesystem::directory_iterator(TROUPE_SCENARIOS)) out.push_back(f.path().stem().string());
  std::sort(out.begin(), out.end());
  return out;
}

policies::chaos::scenario load(const std::string& name) {
  auto s = load_scenario(std::string(TROUPE_SCENARIOS) + "/" + name + ".yaml");
  EXPECT_TRUE(s) << s.error();
  return s ? *s : policies::chaos::scenario{};
}

struct quiet {
  quiet() { spdlog::set_level(std::getenv("TROUPE_LOG") ? spdlog::level::trace : spdlog::level::off); }
  ~quiet() { spdlog::set_level(spdlog::level::info); }
};

class shipped_scenario : public testing::TestWithParam<std::string> {};

/// These apply to each scenario. `tests/run seeds` runs 500 seeds at full length.
constexpr std::uint64_t usual_seeds = 2, usual_run_ms = 20'000;

/// TROUPE_SEED=n replays one seed, TROUPE_SEEDS=n sets how many are tried, both in full length; TROUPE_LOG shows what
/// components log.
TEST_P(shipped_scenario, holds) {
  quiet q;
  auto what = load(GetParam());
  auto first = number_from_environment("TROUPE_SEED", 1);
  const bool one = std::getenv("TROUPE_SEED"), many = std::getenv("TROUPE_SEEDS");
  auto seeds = number_from_environment("TROUPE_SEEDS", one ? 1 : usual_seeds);
  if (!one && !many) what.run_ms = std::min(what.run_ms, usual_run_ms);
  std::uint64_t placement_changes = 0, setting_changes = 0, damaged_files = 0;
  for (auto seed = first; seed < first + seeds; ++seed) {
    auto r = simulated_run(what, seed).run();
    EXPECT_EQ(r.violation, "") << text_of(r, GetParam()) << "troupe chaos run tools/chaos/scenarios/" << GetParam()
                               << ".yaml --seed " << seed << " --time " << what.run_ms << "ms";
    placement_changes += r.placement_changes;
    setting_changes += r.setting_changes;
    damaged_files += r.damaged_files;
    // A simulation in which nothing happens proves nothing.
    EXPECT_EQ(r.rotations > 0, policies::chaos::combine_features(what, seed).load.rotations.every_ms > 0);
    EXPECT_GT(r.revisions, 50u);
    if (!what.features.empty()) { // Some of these seeds are almost idle.
      EXPECT_GT(r.watched, 10u);
    } else if (what.load.registers.clients > 0) {
      EXPECT_GT(r.acknowledged, 10u);
    }
  }
  if (GetParam() == "lifecycle" && seeds > 1) {
    EXPECT_GT(setting_changes, 0u);
    EXPECT_GT(damaged_files, 0u);
  }
  if (policies::chaos::changes_placement(what)) {
    EXPECT_GT(placement_changes, 0u);
  }
  for (auto& row : actors::probe_table::instance().rows()) ADD_FAILURE() << "alive: " << row.name << " " << row.id;
}

TEST(shipped_scenarios, are_more_than_fifteen_and_say_what_they_are_for) {
  EXPECT_GE(shipped().size(), 15u);
  for (auto& name : shipped()) {
    auto s = load(name);
    EXPECT_EQ(s.name, name);
    EXPECT_GT(s.description.size(), 15u) << name;
  }
}

INSTANTIATE_TEST_SUITE_P(all, shipped_scenario, testing::ValuesIn(shipped()), [](auto& x) {
  auto name = x.param;
  std::replace(name.begin(), name.end(), '-', '_');
  return name;
});

/// Seeds that once found a bug run at full length.
TEST(simulated_run, seeds_that_found_bugs_hold) {
  quiet q;
  for (auto& [scenario, seed] : std::vector<std::pair<std::string, std::uint64_t>>{{"autoscaling", 10},
                                                                                   {"rollout", 2},
                                                                                   {"namespaces", 1},
                                                                                   {"namespaces", 50'008},
                                                                                   {"mixed", 50'008},
                                                                                   {"scale", 5},
                                                                                   {"lost-workers", 1},
                                                                                   {"owner-in-trouble", 46},
                                                                                   {"cut-off", 1}}) {
    auto r = simulated_run(load(scenario), seed).run();
    EXPECT_EQ(r.violation, "") << text_of(r, scenario);
  }
}

bool is_mostly_idle(const policies::chaos::scenario& plan) { return plan.load.registers.every_ms > 2'000; }

std::ptrdiff_t count_faults(const policies::chaos::scenario& plan,
                            const std::function<bool(const policies::chaos::fault&)>& matches) {
  return std::ranges::count_if(plan.schedule, matches);
}

TEST(combined_seeds, pass_when_an_old_copy_of_an_idle_server_appears) {
  const quiet q;
  const auto what = load("combined");
  const auto is_server_clone = [](const auto& f) {
    return f.what == policies::chaos::fault_kind::stale_clone && f.node == 1;
  };
  int runs_left = 5;
  for (std::uint64_t seed = 1; seed <= 1'000 && runs_left > 0; ++seed) {
    const auto plan = policies::chaos::combine_features(what, seed);
    if (plan.cluster.control_plane != 1 || !is_mostly_idle(plan) || plan.load.rotations.every_ms != 0 ||
        count_faults(plan, is_server_clone) == 0)
      continue;
    const auto result = simulated_run(what, seed).run();
    EXPECT_EQ(result.violation, "") << text_of(result, what.name);
    --runs_left;
  }
  EXPECT_EQ(runs_left, 0);
}

TEST(combined_seeds, no_watch_skips_events_after_a_move_and_back) {
  quiet q;
  const auto what = load("combined");
  int remaining = 8;
  for (std::uint64_t seed = 1; seed <= 1'000 && remaining > 0; ++seed) {
    const auto plan = policies::chaos::combine_features(what, seed);
    const auto starts_round_trip = [&](const policies::chaos::fault& stall) {
      return stall.what == policies::chaos::fault_kind::pause && stall.for_ms > 7'000 &&
             stall.at_ms < plan.run_ms / 2 &&
             count_faults(plan, [&](auto& f) { return !f.resource.empty() && f.at_ms == stall.at_ms; }) == 2;
    };
    if (plan.cluster.control_plane != 3 || !is_mostly_idle(plan) || count_faults(plan, starts_round_trip) == 0)
      continue;
    const auto result = simulated_run(what, seed).run();
    ASSERT_EQ(result.violation, "") << text_of(result, what.name);
    --remaining;
  }
  EXPECT_EQ(remaining, 0) << "too few seeds stall a host during a move and back";
}

TEST(combined_seeds, use_every_feature_and_repeat_exactly) {
  quiet q;
  const auto what = load("combined");
  std::set<std::string> effective;
  for (std::uint64_t seed = 1; seed <= 1'000 && effective.size() < what.features.size(); ++seed) {
    if (policies::chaos::choose_features(what, seed).size() < what.features.size() - 1) continue;
    const auto r = simulated_run(what, seed).run();
    ASSERT_EQ(r.violation, "") << text_of(r, what.name);
    if (effective.empty()) {
      EXPECT_EQ(simulated_run(what, seed).run().trace, r.trace);
    }
    for (const auto& [name, count] : r.features)
      if (count > 0) effective.insert(name);
  }
  EXPECT_EQ(effective.size(), what.features.size()) << testing::PrintToString(effective);
}

/// In some seeds, the host learns from shard 0 that the Secrets have moved before its member of shard 1 has caught up.
TEST(simulated_run, a_watch_cache_waits_for_a_lagging_shard_without_a_busy_loop) {
  quiet q;
  using policies::chaos::fault_kind;
  policies::chaos::scenario what{.cluster = {.control_plane = 3, .workers = 0, .shards = 2}, .run_ms = 7'000};
  what.load.secrets.every_ms = 300;
  what.schedule = {{.at_ms = 1'000, .for_ms = 5'000, .what = fault_kind::pause, .node = 3},
                   {.at_ms = 3'000, .what = fault_kind::move_resource, .resource = "secrets", .shard = 0}};
  for (std::uint64_t seed = 1; seed <= 6; ++seed)
    EXPECT_EQ(simulated_run(what, seed).run().violation, "") << "seed " << seed;
}

/// The API server repeats a transaction whose response was lost, which then conflicts with its own first attempt.
TEST(simulated_run, a_stored_write_is_not_rejected_when_the_link_to_a_remote_store_breaks) {
  quiet q;
  using policies::chaos::fault_kind;
  policies::chaos::scenario what{.cluster = {.control_plane = 1, .workers = 1}, .run_ms = 10'000};
  what.load.registers = {.keys = 6, .clients = 6, .every_ms = 20};
  what.schedule = {
      {.what = fault_kind::move_component, .node = 2, .other = 1, .component = policies::cluster::component::store}};
  for (std::uint64_t at_ms = 6'000; at_ms < what.run_ms; at_ms += 1'000)
    what.schedule.push_back({.at_ms = at_ms, .what = fault_kind::reset, .node = 1});
  for (std::uint64_t seed = 1; seed <= 8; ++seed)
    EXPECT_EQ(simulated_run(what, seed).run().violation, "") << "seed " << seed;
}

/// The second change arrives when the node has dropped its data, but is still a learner.
TEST(simulated_run, a_node_can_get_the_store_back_at_once) {
  quiet q;
  using policies::chaos::fault_kind;
  constexpr auto store = policies::cluster::component::store;
  policies::chaos::scenario what{.cluster = {.control_plane = 3, .workers = 0}, .run_ms = 3'000, .converge_ms = 20'000};
  what.schedule = {{.at_ms = 1'000, .what = fault_kind::remove_component, .node = 2, .component = store},
                   {.at_ms = 1'900, .what = fault_kind::add_component, .node = 2, .component = store}};
  const auto r = simulated_run(what, 1).run();
  EXPECT_EQ(r.violation, "");
  EXPECT_EQ(r.placement_changes, 2u);
}

TEST(simulated_run, a_seed_is_the_same_story_each_time) {
  quiet q;
  auto seeds = number_from_environment("TROUPE_TWICE", 10);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    auto what = load(seed % 10 == 0 ? "placement" : seed % 10 == 9 ? "lifecycle" : "mixed");
    what.run_ms = 6'000;
    auto first = simulated_run(what, seed).run(), second = simulated_run(what, seed).run();
    EXPECT_EQ(first.trace, second.trace) << "seed " << seed;
    EXPECT_EQ(first.messages, second.messages) << "seed " << seed;
    EXPECT_EQ(first.violation, second.violation) << "seed " << seed;
  }
}

} // namespace
} // namespace troupe::tools::chaos
