#include "policies/store/interface/first_revision.hpp"
#include <gtest/gtest.h>
#include <limits>

namespace troupe::policies::cluster {
namespace {

constexpr std::int64_t restore_time = 1'800'000'000;
constexpr std::uint32_t highest_offset = std::numeric_limits<std::uint32_t>::max();
constexpr std::int64_t wrong_clocks[] = {std::numeric_limits<std::int64_t>::min(), 0, restore_time, 253'402'300'799,
                                         std::numeric_limits<std::int64_t>::max()};

TEST(first_revision, restores_on_one_host_increase_with_any_clock_and_order) {
  std::int64_t previous = 0;
  for (int round = 0; round < 1'000; ++round)
    for (const auto now : wrong_clocks)
      for (const std::int64_t backup : {90, 50, 50, 90}) {
        const auto next = first_revision_after({backup, previous, now, round % 2 == 0 ? highest_offset : 0}).value();
        ASSERT_GE(next, std::max(previous, backup) + 1'000'000'000);
        ASSERT_LT(next, revision_limit);
        previous = next;
      }
}

TEST(first_revision, the_clock_orders_restores_on_different_hosts) {
  constexpr std::int64_t two_minutes = 120, writes_per_second = 100'000;
  const auto first = first_revision_after({90, 0, restore_time, highest_offset}).value();
  EXPECT_GT(first_revision_after({50, 0, restore_time + two_minutes, 0}).value(),
            first + two_minutes * writes_per_second);
}

TEST(first_revision, the_random_offset_separates_hosts_with_equal_clocks) {
  constexpr std::uint32_t offset = 60'000'000;
  for (const auto now : wrong_clocks)
    EXPECT_EQ(first_revision_after({50, 0, now, offset}).value() - first_revision_after({50, 0, now, 0}).value(),
              offset);
}

TEST(first_revision, never_reaches_the_limit) {
  EXPECT_FALSE(first_revision_after({.newest_revision = revision_limit - 1}).has_value());
  EXPECT_EQ(first_revision_after({50, std::numeric_limits<std::int64_t>::max()}).value(), 1'000'000'050);
}

} // namespace
} // namespace troupe::policies::cluster
