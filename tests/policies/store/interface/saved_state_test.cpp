#include "policies/store/interface/saved_state.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(saved_state, a_replica_is_created_only_once) {
  EXPECT_EQ(action_for({.created_before = false, .present = false}), replica_action::create);
  EXPECT_EQ(action_for({.created_before = true, .present = true}), replica_action::open);
  EXPECT_EQ(action_for({.created_before = true, .present = false}), replica_action::reject);
}

TEST(saved_state, a_crash_before_the_record_does_not_lose_the_replica) {
  EXPECT_EQ(action_for({.created_before = false, .present = true}), replica_action::open);
}

} // namespace
} // namespace troupe::policies::cluster
