#include "net/link/throttle.hpp"
#include <gtest/gtest.h>

namespace troupe::net::link {
namespace {

/// Returns the seconds that a sender without pauses of its own needs for the reads.
double seconds_for_reads(std::size_t reads, std::size_t frames, std::size_t bytes) {
  throttle limit;
  throttle::clock::time_point now;
  for (std::size_t i = 0; i < reads; ++i) {
    const auto delay = limit.charge(frames, bytes, now);
    EXPECT_LT(delay, std::chrono::milliseconds(200)) << "the worker's heartbeats must keep arriving";
    now += delay;
  }
  return std::chrono::duration<double>(now.time_since_epoch()).count();
}

TEST(link_throttle, a_burst_is_not_delayed) {
  EXPECT_EQ(seconds_for_reads(39'000, 1, 4096), 0);
  EXPECT_EQ(seconds_for_reads(16'000, 1, 32U << 10), 0);
}

TEST(link_throttle, a_flood_is_slowed_to_the_rate) {
  EXPECT_NEAR(seconds_for_reads(120, 2000, 64'000), 10, 0.01);
  EXPECT_NEAR(seconds_for_reads(49'152, 0, 64U << 10), 10, 0.01);
  EXPECT_NEAR(seconds_for_reads(98'304, 0, 8U << 10), 1, 0.01);
}

} // namespace
} // namespace troupe::net::link
