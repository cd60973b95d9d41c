#include "policies/cluster/join/tolerance.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::joining {
namespace {

surveyed_shard three_surveyed_voters() {
  surveyed_shard out{.voters = 3};
  for (std::uint64_t id = 1; id <= 3; ++id)
    out.replicas.push_back({.node = id, .name = std::to_string(id), .voter = true});
  return out;
}

TEST(failure_tolerance, a_voter_waits_for_its_successor_unless_it_is_unreachable) {
  auto shard = three_surveyed_voters();
  EXPECT_EQ(vote_release_blocker(shard, 1, 3), "") << "one voter is the requested result";
  shard.replicas.push_back({4, "4"});
  EXPECT_EQ(vote_release_blocker(shard, 1, 3), "");
  for (auto each : {replica_condition::unreachable, replica_condition::impaired, replica_condition::catching_up}) {
    shard.replicas.back().condition = each;
    EXPECT_TRUE(vote_release_blocker(shard, 1, 3).starts_with("shard 0 needs the vote of 1 while 4 is"));
    EXPECT_EQ(vote_release_blocker(shard, 4, 3), "");
  }
  shard.replicas.front().condition = replica_condition::unreachable;
  EXPECT_EQ(vote_release_blocker(shard, 1, 3), "");
}

TEST(failure_tolerance, only_working_voters_and_api_servers_count) {
  std::vector<surveyed_shard> shards(2, three_surveyed_voters());
  EXPECT_EQ(describe_tolerance(shards, 3).at("toleratedFailures").as_uint64(), 1U);
  EXPECT_EQ(describe_tolerance(shards, 1).at("toleratedFailures").as_uint64(), 0U);
  EXPECT_EQ(describe_tolerance(shards, 3, {{"scheduler", 1U}}).at("toleratedFailures").as_uint64(), 0U);
  shards[1].replicas[2].condition = replica_condition::impaired;
  EXPECT_EQ(describe_tolerance(shards, 3).at("toleratedFailures").as_uint64(), 0U);
  EXPECT_EQ(voter_restart_blocker(shards[0], 1), "");
  EXPECT_NE(voter_restart_blocker(shards[1], 1), "");
  EXPECT_EQ(voter_restart_blocker(shards[1], 3), "");
}

} // namespace
} // namespace troupe::policies::joining
