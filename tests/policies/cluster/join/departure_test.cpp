#include "policies/cluster/join/departure.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::joining {
namespace {

using enum departure::verdict;

cluster::node_record master(std::uint64_t id, const std::string& name) {
  cluster::node_record r;
  r.id = id, r.name = name, r.control_plane = true;
  return r;
}

TEST(departure, waits_until_nothing_hangs_on_the_node) {
  auto worker = master(4, "w"), gone = master(5, "old");
  worker.control_plane = false;
  gone.removed = true;
  const std::vector<cluster::node_record> nodes{master(1, "a"), master(2, "b"), master(3, "c"), worker, gone};
  struct {
    std::string name;
    std::set<std::uint64_t> reachable;
    std::vector<shard_votes> shards;
    departure::verdict what;
    std::string why;
  } cases[] = {
      {"a voter", {1, 2, 3}, {{0, 1, false, {1, 2, 3}}}, wait, "c still votes in shard 0 of the store"},
      {"the leader", {1, 2, 3}, {{0, 3, false, {1, 2, 3}}}, wait, "c still leads shard 0 of the store"},
      {"not committed", {1, 2, 3}, {{0, 1, true, {1}}}, wait, "the voters of shard 0 are changing"},
      {"a learner", {1, 2, 3}, {{0, 1, false, {1}}}, free, ""},
      {"in another shard",
       {1, 2, 3},
       {{0, 1, false, {1}}, {2, 1, false, {1, 2, 3}}},
       wait,
       "c still votes in shard 2 of the store"},
      {"it is dead, and another one, too", {1}, {{0, 1, false, {1}}}, free, ""},
      {"no majority",
       {1},
       {{0, 0, false, {1, 2, 3}}},
       wait,
       "shard 0 of the store has no leader, and b, c can't be reached"},
      {"an election", {1, 2, 3}, {{0, 0, false, {1, 2, 3}}}, wait, "shard 0 of the store has no leader"},
      {"the last one that lives",
       {3, 4, 5},
       {{0, 3, false, {3}}},
       refused,
       "c cannot be removed: no other control-plane node is reachable (a, b), so the store would be lost; start troupe "
       "there, or join another control-plane node first"},
  };
  for (auto& c : cases) {
    auto found = judge_departure(3, {nodes, c.reachable, c.shards});
    EXPECT_EQ(found.what, c.what) << c.name;
    EXPECT_EQ(found.why, c.why) << c.name;
  }
}

TEST(departure, is_refused_if_a_shard_or_the_store_would_have_no_host) {
  auto api_only = master(3, "api");
  api_only.place({cluster::component::apiserver});
  departure_view view{{master(1, "a"), master(2, "b"), api_only}, {1, 2, 3}, {{1, 1, false, {1}, {1, 3}}}, true};
  EXPECT_EQ(judge_departure(1, view).what, refused);
  EXPECT_TRUE(judge_departure(1, view).why.starts_with("the store cannot be removed from a: shard 1 has no other"));
  EXPECT_EQ(judge_departure(2, view).what, free);
  view.shards[0].hosts = {1, 2};
  EXPECT_EQ(judge_departure(1, view).what, wait);
  view.nodes[1].leaving = 1;
  EXPECT_NE(judge_departure(1, view).why.find("no other node keeps the store"), std::string::npos);
}

} // namespace
} // namespace troupe::policies::joining
