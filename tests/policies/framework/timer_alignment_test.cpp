#include "policies/framework/timer_alignment.hpp"
#include <gtest/gtest.h>
#include <set>

namespace troupe::policies {
namespace {

using namespace std::chrono_literals;

TEST(timer_alignment, periodic_work_shares_one_wakeup_per_second_and_is_never_late) {
  std::set<std::chrono::nanoseconds> wakeups;
  for (int timer = 0; timer < 50; ++timer) {
    const auto period = 1s * (1 + timer % 10);
    for (std::chrono::nanoseconds now = 19ms * timer; now + period < 61s; now += 3ms) {
      const auto delay = aligned_period(now, period);
      ASSERT_LE(delay, period);
      ASSERT_GT(delay, period - 1s);
      now += delay;
      wakeups.insert(now);
    }
  }
  EXPECT_EQ(wakeups.size(), 60U);
}

TEST(timer_alignment, only_periods_that_fit_whole_seconds_change) {
  EXPECT_EQ(aligned_period(7'600ms, 500ms), 400ms);
  for (const auto period : {0ms, 300ms, 1'500ms})
    EXPECT_EQ(aligned_period(7'600ms, period), period);
}

} // namespace
} // namespace troupe::policies
