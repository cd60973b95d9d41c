#include "policies/store/interface/shard_hosts.hpp"
#include <algorithm>
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

node_record host_with(std::uint64_t id, component_set components) {
  node_record out{.id = id, .name = "n" + std::to_string(id)};
  out.place(components);
  return out;
}

std::vector<node_record> three_stores_and_an_api_server() {
  return {host_with(1, {component::store}), host_with(2, {component::store}), host_with(3, {component::store}),
          host_with(4, {component::apiserver})};
}

TEST(shard_hosts, are_the_chosen_nodes_that_have_the_store_or_else_all) {
  const auto nodes = three_stores_and_an_api_server();
  EXPECT_EQ(hosts_of({.id = 1}, nodes), (node_ids{1, 2, 3}));
  EXPECT_EQ(hosts_of({.id = 1, .hosts = {2, 4}}, nodes), node_ids{2});
  EXPECT_EQ(hosts_of({.id = 1, .hosts = {4}}, nodes), (node_ids{1, 2, 3}));
}

TEST(shard_hosts, must_be_reachable_store_hosts_of_an_upgraded_cluster) {
  auto nodes = three_stores_and_an_api_server();
  const auto error_for = [&](const std::string& name) {
    const auto found = resolve_hosts({name}, nodes, {1, 2, 4});
    return found ? std::string() : found.error().message();
  };
  EXPECT_EQ(resolve_hosts({"n2", "n1", "n2"}, nodes, {1, 2}).value(), (node_ids{1, 2}));
  EXPECT_TRUE(error_for("n9").starts_with("there is no node"));
  EXPECT_TRUE(error_for("n4").starts_with("n4 does not run the store"));
  EXPECT_TRUE(error_for("n3").starts_with("n3 is unreachable"));
  nodes[1].leaving = 1;
  EXPECT_EQ(error_for("n2"), "n2 is leaving the store");
  nodes[2].placed.reset();
  EXPECT_TRUE(error_for("n1").starts_with("n3 runs a release that cannot"));
  EXPECT_TRUE(resolve_hosts({}, nodes, {}));
}

TEST(shard_hosts, cannot_be_set_for_shard_0_or_without_the_founder) {
  const auto map = with_shard({}, 1);
  EXPECT_FALSE(with_hosts(map, 0, {1}));
  EXPECT_FALSE(with_hosts(map, 2, {1}));
  EXPECT_FALSE(with_hosts(map, 1, {2}));
  EXPECT_EQ(with_hosts(map, 1, {}).value(), map);
  EXPECT_EQ(with_hosts(with_running(map, 1), 1, {2}).value().shards.back().hosts, node_ids{2});
}

TEST(shard_hosts, get_the_votes_only_when_all_of_them_have_caught_up) {
  const node_ids hosts{4, 5, 6};
  group_view view{.leader = 1, .required_index = 5000, .control_plane = {1, 2, 3, 4, 5, 6, 7}};
  for (const std::uint64_t id : {1U, 2U, 3U})
    view.members.push_back({id, true, 5000, true});
  for (const auto id : hosts) {
    const auto change = next_change(restricted_to(view, hosts, former_hosts::keep));
    EXPECT_EQ(change, (std::vector<member_step>{{member_step_kind::add_learner, id}}));
    view.members.push_back({id, false, id == 6 ? 10U : 5000U, true});
  }
  EXPECT_TRUE(next_change(restricted_to(view, hosts, former_hosts::keep)).empty());
  EXPECT_FALSE(hosts_are_ready(view, hosts));
  view.members.back().match = 5000;
  EXPECT_TRUE(hosts_are_ready(view, hosts));
  const auto revote = next_change(restricted_to(view, hosts, former_hosts::demote));
  EXPECT_EQ(voters_after({1, 2, 3}, revote), (std::vector<std::uint64_t>{4, 5, 6}));
  EXPECT_EQ(std::ranges::count(revote, member_step_kind::remove, &member_step::what), 0);
  EXPECT_EQ(restricted_to(view, hosts, former_hosts::remove).control_plane, (std::vector<std::uint64_t>{4, 5, 6}));
}

TEST(shard_hosts, a_member_with_a_leader_is_fitter_than_one_without) {
  EXPECT_EQ(fitness_of({false, true, true, true}), member_fitness::empty);
  EXPECT_EQ(fitness_of({true, false, true, true}), member_fitness::leaderless);
  EXPECT_EQ(fitness_of({true, true, false, true}), member_fitness::leaderless);
  EXPECT_EQ(fitness_of({true, true, true, false}), member_fitness::leaving);
  EXPECT_EQ(fitness_of({true, true, true, true}), member_fitness::healthy);
}

} // namespace
} // namespace troupe::policies::cluster
