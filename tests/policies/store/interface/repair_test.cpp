#include "policies/store/interface/repair.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

constexpr auto successor_id = member_id(3, 7);

/// As node 3 sees the group while its own member is stopped.
group_report without_third() {
  return {.peers = {{1}, {2}}, .leader = 1, .members = {{1, true, 9, true}, {2, true, 9, true}, {3, true, 9, false}}};
}

TEST(repair, needs_a_quorum_of_the_other_voters) {
  EXPECT_EQ(may_repair(without_third(), 3), repair_verdict::proceed);
  EXPECT_EQ(may_repair({}, 3), repair_verdict::no_quorum);
  auto group = without_third();
  group.members[1].alive = false;
  group.members[2].alive = true;
  EXPECT_EQ(may_repair(group, 3), repair_verdict::no_quorum);
}

TEST(repair, waits_for_older_releases) {
  auto group = without_third();
  group.peers[1].supports_repair = false;
  EXPECT_EQ(may_repair(group, 3), repair_verdict::old_release);
}

TEST(repair, two_damaged_members_take_turns) {
  auto group = without_third();
  group.members[2].alive = true;
  group.peers[1].damaged = true;
  EXPECT_EQ(may_repair(group, 3), repair_verdict::no_quorum);
  group.peers[1].id = 3;
  EXPECT_EQ(may_repair(group, 2), repair_verdict::proceed);
}

TEST(repair, only_a_learner_without_entries_may_start_empty) {
  auto group = without_third();
  EXPECT_TRUE(expects_replica(group, 3));
  EXPECT_FALSE(expects_replica(group, 4));
  group.members[2] = {3, false, 1};
  EXPECT_TRUE(expects_replica(group, 3));
  group.members[2] = {3};
  EXPECT_FALSE(expects_replica(group, 3));
  group.members[2] = {successor_id};
  EXPECT_TRUE(expects_replica(group, 3));
}

TEST(repair, a_member_compares_its_id_with_the_group) {
  auto group = without_third();
  EXPECT_EQ(standing_in({}, {3}), member_standing::valid);
  EXPECT_EQ(standing_in(group, {3}), member_standing::valid);
  EXPECT_EQ(standing_in(group, {successor_id}), member_standing::replaced);
  group.members[2].voter = false;
  EXPECT_EQ(standing_in(group, {successor_id}), member_standing::renumbered);
  EXPECT_EQ(standing_in(group, {successor_id, false}), member_standing::replaced);
  group.members.push_back({successor_id});
  EXPECT_EQ(standing_in(group, {3}), member_standing::replaced);
}

TEST(repair, the_vote_passes_to_the_successor_when_it_has_caught_up) {
  group_view view{
      .leader = 1, .required_index = 9, .members = without_third().members, .control_plane = {1, 2, successor_id}};
  view.members.push_back({successor_id, false, 0, true});
  EXPECT_TRUE(next_durable_change(view).empty());
  EXPECT_EQ(hosts_without_replica(view.members, {1, 2, 3, 4}), (node_ids{3, 4}));
  view.members.back().match = 9;
  EXPECT_EQ(next_durable_change(view),
            (std::vector<member_step>{{member_step_kind::add_voter, successor_id}, {member_step_kind::remove, 3}}));
}

TEST(repair, repeated_repairs_back_off_and_keep_three_copies) {
  EXPECT_EQ(repair_backoff(1).count(), 1);
  EXPECT_EQ(repair_backoff(100).count(), 511);
  EXPECT_TRUE(surplus_copies({1, 2, 3}).empty());
  EXPECT_EQ(surplus_copies({1, 8, 9, 10}), std::vector<std::uint64_t>{8});
  EXPECT_EQ(scrub_pause(4 << 20, false), std::chrono::seconds(8));
  EXPECT_EQ(scrub_pause(1, true), std::chrono::seconds(30));
}

TEST(repair, only_a_shard_of_events_or_a_volatile_one_is_restarted) {
  auto map = with_shard({}, 0);
  map.shards[1].hosts = {3};
  map.types["events"] = {1, 50, 40, 1};
  const auto restarted = with_restarted_shard(map, 1);
  EXPECT_TRUE(restarted.shards[1].hosts.empty());
  EXPECT_GT(restarted.shards[1].in_memory.value().reserved, 1'000'000'000);
  EXPECT_EQ(decode_shard_map(encode(restarted)), restarted);
  map.types["pods"] = {1, 60, 55, 1};
  EXPECT_EQ(with_restarted_shard(map, 1), map);
  EXPECT_FALSE(is_expendable({}, 0));
}

} // namespace
} // namespace troupe::policies::cluster
