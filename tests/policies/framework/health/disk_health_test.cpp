#include "policies/framework/health/disk_health.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::health {
namespace {

TEST(disk_health, a_hang_begins_after_six_ticks_and_ends_with_a_timely_response) {
  disk_health disk;
  for (int i = 0; i < 5; ++i)
    disk.waited();
  EXPECT_FALSE(disk.is_hung());
  disk.waited();
  EXPECT_TRUE(disk.is_hung());
  disk.responded({});
  EXPECT_TRUE(disk.is_hung());
  disk.responded({});
  EXPECT_FALSE(disk.is_hung());
  EXPECT_FALSE(disk.is_full());
}

TEST(disk_health, a_full_disk_recovers_with_twice_the_headroom) {
  disk_health disk;
  const auto is_full_with = [&](std::uint64_t mebibytes) {
    disk.responded({1U << 30, mebibytes << 20});
    return disk.is_full();
  };
  EXPECT_FALSE(is_full_with(40));
  EXPECT_TRUE(is_full_with(16));
  EXPECT_TRUE(is_full_with(40));
  EXPECT_FALSE(is_full_with(64));
}

} // namespace
} // namespace troupe::policies::health
