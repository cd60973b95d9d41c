#include "actors/diagnostics/simulation/world.hpp"
#include "actors/store/interface/problems.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::simulation {
namespace {

using namespace std::chrono_literals;
using policies::cluster::member_id;

struct replica_repair_test : testing::Test {
  void SetUp() override { ASSERT_TRUE(voters_become({1, 2, 3})); }

  bool voters_become(const std::vector<std::uint64_t>& wanted) {
    const auto agrees = [&](std::uint64_t node) {
      if (!hosts.files(node)) return false;
      const auto members = storage::log::newest_members(*hosts.files(node)->log).value();
      return !members.joint() && members.learners.empty() &&
             std::ranges::equal(members.voters, wanted, {}, &storage::raft::server_id::value);
    };
    return hosts.pass_until([&] { return agrees(1) && agrees(2) && agrees(3); }, 60s);
  }
  std::string problem(std::uint64_t node, std::string_view reason) const {
    return store::replica_problem(hosts.at(node)->system(), reason);
  }

  world hosts{{.shape = {.control_plane = 3, .workers = 0}}};
};

TEST_F(replica_repair_test, a_running_leader_and_a_follower_repair_themselves_in_turn) {
  const auto starts = hosts.life(1);
  hosts.lose_shard(1, 0);
  ASSERT_TRUE(voters_become({2, 3, member_id(1, 1)}));
  hosts.ail(2, ailment::bit_rot);
  ASSERT_TRUE(voters_become({3, member_id(1, 1), member_id(2, 2)}));
  EXPECT_EQ(hosts.life(1), starts);
  EXPECT_EQ(problem(1, "ReplicaDamaged"), "");
  EXPECT_THAT(problem(1, "ReplicaRepaired"), testing::HasSubstr("missing"));
}

TEST_F(replica_repair_test, nothing_changes_until_the_others_have_a_quorum) {
  hosts.crash(2, false);
  hosts.lose_store(3);
  hosts.pass(30s);
  EXPECT_THAT(problem(3, "ReplicaDamaged"), testing::HasSubstr("no quorum"));
  EXPECT_EQ(hosts.files(3)->identity.member, 0U);
  hosts.start(2);
  EXPECT_TRUE(voters_become({1, 2, member_id(3, 1)}));
}

TEST_F(replica_repair_test, a_member_that_the_quorum_needs_keeps_running) {
  hosts.crash(2, false);
  hosts.lose_shard(3, 0);
  hosts.pass(35s);
  EXPECT_NE(problem(3, "StateLost"), "");
  EXPECT_EQ(problem(1, "QuorumLost"), "");
  EXPECT_NE(problem(1, "ShardDegraded"), "");
  hosts.start(2);
  EXPECT_TRUE(voters_become({1, 2, member_id(3, 1)}));
  EXPECT_EQ(problem(3, "StateLost"), "");
}

} // namespace
} // namespace troupe::actors::simulation
