#include "policies/framework/capacity/disk_shares.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::capacity {
namespace {

constexpr std::uint64_t disk_mib = 1 << 20, disk_gib = 1 << 30;

TEST(disk_shares, objects_that_reach_the_quota_leave_the_eviction_threshold_and_room_for_compactions) {
  for (const auto disk : {512 * disk_mib, 4 * disk_gib, 32 * disk_gib, 1000 * disk_gib}) {
    const auto others = disk / 4;
    std::uint64_t stored = 0;
    while (stored + disk_mib < default_storage_quota(stored, disk - others - stored, disk))
      stored += disk_mib;
    EXPECT_GE(disk - others - stored, (disk / 20) + (200 * disk_mib)) << disk;
    EXPECT_GE(stored, disk / 4) << disk;
  }
}

TEST(disk_shares, a_disk_that_other_files_have_filled_keeps_a_quota) {
  EXPECT_EQ(default_storage_quota(disk_mib, 0, 512 * disk_mib), 32 * disk_mib);
  EXPECT_EQ(default_storage_quota(disk_mib, 0, 100 * disk_gib), 2 * disk_gib);
  EXPECT_EQ(default_storage_quota(disk_mib, 0, 0), 2 * disk_gib);
}

TEST(disk_shares, history_follows_the_free_space) {
  EXPECT_EQ(history_bytes_max(0), 16 * disk_mib);
  EXPECT_EQ(history_bytes_max(16 * disk_gib), disk_gib);
}

} // namespace
} // namespace troupe::policies::capacity
