#include "net/nftables/filter.hpp"
#include <gtest/gtest.h>

namespace troupe::net::nftables {
namespace {

using texts = std::vector<std::string>;
const texts wanted{"from", "to"};

filter_rule rule(std::uint64_t place, verdict what, std::string target = "", bool always = true) {
  return {"", place, always, what, std::move(target), false};
}
filter_rule ours(std::uint64_t place, std::string text) {
  return {std::move(text), place, false, verdict::accept, "", true};
}

TEST(filter, rules_go_in_front_of_what_refuses_the_rest) {
  const filter_chains others{
      {"refusing", {"", false, {rule(1, verdict::accept, "", false), rule(2, verdict::refuse)}}},
      {"leading", {"", false, {rule(1, verdict::go, "refusing")}}},
      {"sparing", {"", false, {rule(1, verdict::leave, "", false), rule(2, verdict::refuse)}}},
      {"accepting", {"", false, {rule(1, verdict::accept), rule(2, verdict::refuse)}}},
      {"circle", {"", false, {rule(1, verdict::jump, "circle")}}},
  };
  struct row {
    const char* name;
    filter_chain chain;
    texts added;
    std::uint64_t before;
  };
  const row rows[] = {
      {"it accepts", {"input", false, {}}, {}, 0},
      {"it drops by default", {"input", true, {rule(5, verdict::refuse, "", false)}}, wanted, 0},
      {"a last rule refuses",
       {"input", false, {rule(5, verdict::accept, "", false), rule(6, verdict::refuse)}},
       wanted,
       6},
      {"a chain refuses", {"input", false, {rule(5, verdict::jump, "refusing")}}, wanted, 5},
      {"a chain of a chain refuses", {"input", true, {rule(5, verdict::go, "leading")}}, wanted, 5},
      {"a chain refuses some", {"input", false, {rule(5, verdict::jump, "sparing")}}, {}, 0},
      {"a chain accepts first", {"input", false, {rule(5, verdict::jump, "accepting")}}, {}, 0},
      {"a chain refuses on a condition", {"input", false, {rule(5, verdict::jump, "refusing", false)}}, {}, 0},
      {"all is accepted before", {"input", true, {rule(5, verdict::accept), rule(6, verdict::refuse)}}, {}, 0},
      {"a circle, which no kernel has", {"input", true, {rule(5, verdict::jump, "circle")}}, wanted, 0},
      {"an unknown chain", {"input", false, {rule(5, verdict::jump, "gone")}}, {}, 0},
  };
  for (auto& r : rows) {
    auto fix = fix_filter(others, r.chain, wanted);
    EXPECT_EQ(fix.added, r.added) << r.name;
    EXPECT_EQ(fix.before, r.before) << r.name;
    EXPECT_TRUE(fix.removed.empty()) << r.name;
  }
}

TEST(filter, what_is_there_stays_and_what_does_nothing_goes) {
  auto fix = [](const filter_chain& c) { return fix_filter({}, c, wanted); };
  EXPECT_TRUE(fix({"input", true, {ours(1, "from"), ours(2, "to")}}).empty());
  auto one = fix({"input", true, {ours(1, "from"), ours(2, "old"), ours(3, "from")}});
  EXPECT_EQ(one.added, texts{"to"});
  EXPECT_EQ(one.removed, (std::vector<std::uint64_t>{2, 3}));
  auto open = fix({"input", false, {ours(1, "from"), ours(2, "to")}});
  EXPECT_EQ(open.removed, (std::vector<std::uint64_t>{1, 2})) << "nothing is refused any more";
  auto behind = fix({"input", false, {ours(1, "from"), rule(2, verdict::refuse), ours(3, "to")}});
  EXPECT_EQ(behind.added, texts{"to"}) << "somebody refused in front of it";
  EXPECT_EQ(behind.before, 2u);
  EXPECT_EQ(behind.removed, std::vector<std::uint64_t>{3});
}

TEST(filter, pods_reach_services_and_the_api_server_of_the_host_but_not_its_other_ports) {
  const passage p{"10.244.0.0/16", "10.96.0.0/16", 6443};
  auto in = accepted_at("input", p);
  ASSERT_EQ(in.size(), 2u);
  EXPECT_EQ(in[0].to, p.services);
  EXPECT_EQ(in[1].port, 6443);
  EXPECT_EQ(accepted_at("input", {p.pods, p.services, 0}).size(), 1u) << "a worker has no API server";
  EXPECT_EQ(accepted_at("forward", p).size(), 2u);
  EXPECT_EQ(accepted_at("output", p).size(), 1u);
  EXPECT_TRUE(accepted_at("prerouting", p).empty());
  EXPECT_TRUE(accepted_at("input", {}).empty());
}

} // namespace
} // namespace troupe::net::nftables
