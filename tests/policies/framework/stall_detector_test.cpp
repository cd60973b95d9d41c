#include "policies/framework/stall_detector.hpp"
#include <gtest/gtest.h>

namespace troupe::policies {

using std::chrono::minutes;

TEST(stall_detector, a_slow_actor_beside_an_idle_thread_is_alive) {
  stall_detector detector(minutes(2));
  for (std::uint64_t minute = 0; minute < 100; ++minute)
    EXPECT_EQ(detector.observe({{1 + minute / 2, 7}, {5, 0}}, minutes(1)), std::nullopt);
}

TEST(stall_detector, one_stuck_actor_is_a_stall_until_it_returns) {
  stall_detector detector(minutes(2));
  EXPECT_EQ(detector.observe({{1, 7}, {1, 8}}, minutes(1)), std::nullopt);
  EXPECT_EQ(detector.observe({{1, 7}, {2, 8}}, minutes(1)), std::nullopt);
  EXPECT_EQ(detector.observe({{1, 7}, {3, 8}}, minutes(1)), 7U);
  EXPECT_EQ(detector.observe({{1, 0}, {4, 8}}, minutes(1)), std::nullopt);
}

TEST(stall_detector, idleness_is_a_stall_only_after_five_minutes) {
  stall_detector detector(std::chrono::seconds(1));
  for (int minute = 0; minute < 5; ++minute)
    EXPECT_EQ(detector.observe({{1, 0}}, minutes(1)), std::nullopt);
  EXPECT_EQ(detector.observe({{1, 0}}, minutes(1)), 0U);
}

} // namespace troupe::policies
