#include "policies/volumes/move_invariants.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::cluster {
namespace {

/// Has one volume just after its commit.
struct move_invariants_test : testing::Test {
  using visibility = volume_copy::visibility;
  std::string violation() const { return std::string(violated_invariant({volume}).value_or("")); }
  moving_volume volume{.source = {visibility::hidden, true},
                       .target = {visibility::hidden, true},
                       .is_on_target = true,
                       .is_blocked = true,
                       .is_decided = true};
};

TEST_F(move_invariants_test, hold_before_a_move_and_after_its_commit) {
  EXPECT_FALSE(violated_invariant({moving_volume()}));
  EXPECT_EQ(violation(), "");
}

TEST_F(move_invariants_test, notice_a_visible_copy_on_the_other_node) {
  volume.source.state = visibility::visible;
  EXPECT_THAT(violation(), testing::HasSubstr("is visible"));
}

TEST_F(move_invariants_test, notice_a_lost_write) {
  volume.target.is_current = false;
  EXPECT_THAT(violation(), testing::HasSubstr("every write"));
}

TEST_F(move_invariants_test, notice_a_deleted_copy) {
  volume.target.state = visibility::absent;
  EXPECT_THAT(violation(), testing::HasSubstr("every write"));
}

TEST_F(move_invariants_test, notice_a_hidden_copy_that_can_be_scheduled) {
  volume.is_blocked = false;
  EXPECT_THAT(violation(), testing::HasSubstr("scheduled"));
}

TEST_F(move_invariants_test, notice_volumes_that_end_on_different_nodes) {
  moving_volume follower;
  EXPECT_FALSE(violated_invariant({volume, follower}));
  follower.is_decided = true;
  EXPECT_EQ(violated_invariant({volume, follower}).value_or(""), "the volumes of a move end on one node");
}

} // namespace
} // namespace troupe::policies::cluster
