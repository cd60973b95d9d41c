#include "policies/cluster/upgrade.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::upgrade {
namespace {

using testing::HasSubstr;

class upgrade_policy : public testing::Test {
protected:
  /// Returns the names in the plan, or the error.
  [[nodiscard]] std::string plan(const request& wanted) const {
    const auto steps = plan_rollout(nodes, wanted);
    if (!steps) return steps.error().message();
    std::string out;
    for (const auto& n : *steps)
      out += n.name;
    return out;
  }
  void install(node& n, const build& b) { n.previous = std::exchange(n.running, b); }

  const build v1{"0.1.0", "1", {{"store", 2}}}, v2{"0.2.0", "2", {{"store", 2}}}, v3{"0.3.0", "3", {{"store", 3}}};
  std::vector<node> nodes{{.name = "a", .running = v1},
                          {.name = "b", .control_plane = true, .leader = true, .running = v1},
                          {.name = "c", .control_plane = true, .running = v1}};
};

TEST_F(upgrade_policy, upgrades_followers_then_the_leader_then_workers) {
  EXPECT_EQ(plan({.sha256 = "2"}), "cba");
  EXPECT_EQ(plan({.sha256 = "2", .names = {"a", "b"}}), "ba");
  install(nodes[2], v2);
  EXPECT_EQ(plan({.sha256 = "2"}), "ba");
}

TEST_F(upgrade_policy, names_every_node_that_cannot_be_changed) {
  nodes[0] = decode_node({{"name", "a"}}, {{"error", "this version does not support the query \"upgrade\""}});
  nodes[1] = decode_node({{"name", "b"}}, {{"error", "the node is not connected"}});
  EXPECT_THAT(plan({.sha256 = "2"}), testing::AllOf(HasSubstr("a: its release has no"), HasSubstr("b: it does not")));
  EXPECT_EQ(plan({.sha256 = "2", .names = {"c"}}), "c");
  EXPECT_THAT(plan({.sha256 = "2", .tarball = true, .names = {"c"}}), HasSubstr("needs a binary"));
  EXPECT_THAT(plan({.sha256 = "2", .names = {"d"}}), HasSubstr("no node \"d\""));
}

TEST_F(upgrade_policy, rolls_back_workers_first_and_only_the_last_rollout) {
  EXPECT_THAT(plan({.rollback = true}), HasSubstr("no previous version is kept on a, b, c"));
  for (auto& n : nodes)
    install(n, v2);
  EXPECT_EQ(plan({.rollback = true}), "acb");
  install(nodes[2], v3);
  EXPECT_EQ(plan({.rollback = true}), "c");
  nodes[2] = {.name = "c", .running = v2};
  EXPECT_THAT(plan({.rollback = true}), HasSubstr("no previous version is kept on c"));
}

TEST_F(upgrade_policy, rejects_version_skew_and_unreadable_formats) {
  EXPECT_EQ(incompatibility(nodes[0], v2, nodes), "");
  EXPECT_THAT(incompatibility(nodes[0], v3, nodes), HasSubstr("one minor version at a time"));
  const node ahead{.name = "a", .running = decode_build(encode_build(v3))};
  EXPECT_THAT(incompatibility(ahead, v2, {ahead}), HasSubstr("cannot read store format 3"));
}

TEST_F(upgrade_policy, compares_the_shard_map_format_in_use_on_control_plane_nodes) {
  const auto reading = [](std::int64_t format) {
    return build{"0.1.0", std::to_string(format), {{"store", 2}, {shard_map_name, format}}};
  };
  for (auto& n : nodes) {
    n.running = reading(6);
    n.shard_map_format = 5;
  }
  EXPECT_EQ(incompatibility(nodes[1], reading(5), nodes), "");
  EXPECT_THAT(incompatibility(nodes[1], reading(4), nodes), HasSubstr("cannot read shard map format 5"));
  EXPECT_EQ(incompatibility(nodes[0], reading(4), nodes), "");
  EXPECT_EQ(format_preventing_rollback(nodes[1], reading(7)), "shard map format 7");
  EXPECT_EQ(format_preventing_rollback(nodes[0], reading(7)), "");
}

TEST_F(upgrade_policy, assumes_shard_map_format_4_for_a_build_that_reports_none) {
  node ahead{.name = "d", .control_plane = true, .running = v2, .shard_map_format = 5};
  ahead.running.formats[shard_map_name] = 5;
  EXPECT_THAT(incompatibility(ahead, v1, {ahead, nodes[0]}), HasSubstr("is not known to read shard map format 5"));
  EXPECT_EQ(incompatibility(ahead, v1, {ahead, nodes[1]}), "") << "a control-plane node runs that build";
  ahead.shard_map_format = 4;
  EXPECT_EQ(incompatibility(ahead, v1, {ahead}), "");
}

TEST_F(upgrade_policy, waits_for_every_other_store_member) {
  EXPECT_EQ(restart_blocker({nodes, {{"b", true, 5}}}, "c"), "");
  EXPECT_THAT(restart_blocker({nodes, {{"b", true, 5000}}}, "c"), HasSubstr("catching up"));
  EXPECT_THAT(restart_blocker({nodes, {{"b", false, 0}}}, "c"), HasSubstr("no leader"));
  EXPECT_THAT(restart_blocker({nodes, {}, true}, "c"), HasSubstr("changing"));
  cluster_health surveyed{nodes};
  surveyed.unready.emplace()["b"] = "impaired";
  EXPECT_EQ(restart_blocker(surveyed, "c"), "the store on b is impaired");
  EXPECT_EQ(restart_blocker(surveyed, "b"), "");
  nodes[0].reachable = false;
  nodes[1].ready = false;
  EXPECT_EQ(restart_blocker({nodes}, "b"), "");
  EXPECT_EQ(restart_blocker({nodes}, "c"), "b is not ready");
  nodes[1].reachable = false;
  EXPECT_EQ(restart_blocker({nodes}, "c"), "b does not respond");
  nodes[0].restarting = true;
  EXPECT_EQ(restart_blocker({nodes}, "c"), "a is restarting");
}

} // namespace
} // namespace troupe::policies::upgrade
