#include "policies/framework/clock_guard.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

struct clock_guard_test : testing::Test {
  static constexpr api::duration minute = std::chrono::minutes(1), hour = 60 * minute, day = 24 * hour, exact{};

  [[nodiscard]] api::time_point real() const { return earliest_date + 2000 * day + uptime; }
  [[nodiscard]] clock_sample read(api::duration error, bool synchronized = false) const {
    return {real() + error, uptime, synchronized};
  }
  api::duration uptime = minute;
};

TEST_F(clock_guard_test, a_boot_years_off_continues_from_the_last_run_until_the_correction) {
  for (const auto error : {-800 * day, -2 * day, 800 * day}) {
    clock_guard guard(read(error), real() - hour);
    uptime += 5 * day;
    EXPECT_EQ(guard.observe(read(error)), real() - hour);
    EXPECT_NE(guard.problem().find(error < exact ? "before" : "after"), std::string::npos);
    EXPECT_EQ(guard.observe(read(exact)), real());
    EXPECT_EQ(guard.problem(), "");
  }
}

TEST_F(clock_guard_test, a_first_start_needs_a_date_after_the_release) {
  EXPECT_TRUE(clock_guard(read(exact), std::nullopt).plausible());
  clock_guard guard(read(-3000 * day), std::nullopt);
  EXPECT_FALSE(guard.plausible());
  EXPECT_EQ(guard.observe(read(exact)), real());
}

TEST_F(clock_guard_test, sleep_downtime_and_time_zones_are_plausible) {
  EXPECT_TRUE(clock_guard(read(exact), real() - 400 * day).plausible());
  clock_guard guard(read(exact), real() + 14 * hour);
  uptime += 900 * day;
  EXPECT_EQ(guard.observe(read(exact)), real());
}

TEST_F(clock_guard_test, a_clock_that_was_wrong_at_the_start_can_be_corrected) {
  for (const auto error : {-3 * day, 50 * minute, 400 * day}) {
    clock_guard guard(read(error), real() - 3 * day);
    EXPECT_TRUE(guard.plausible());
    EXPECT_EQ(guard.observe(read(exact)), real());
  }
}

TEST_F(clock_guard_test, a_step_of_years_needs_a_time_service) {
  for (const auto error : {-800 * day, 365 * day}) {
    clock_guard guard(read(exact), real());
    EXPECT_EQ(guard.observe(read(error)), real());
    uptime += 30 * day;
    EXPECT_EQ(guard.observe(read(error)), real());
    EXPECT_EQ(guard.observe(read(error, true)), real() + error);
  }
}

TEST_F(clock_guard_test, a_step_of_hours_must_last_for_an_hour) {
  for (const bool synchronized : {false, true}) {
    clock_guard guard(read(exact, synchronized), real());
    if (!synchronized) uptime += 10 * minute;
    EXPECT_EQ(guard.observe(read(8 * hour)), real());
    uptime += 59 * minute;
    EXPECT_EQ(guard.observe(read(8 * hour)), real());
    uptime += minute;
    EXPECT_EQ(guard.observe(read(8 * hour)), real() + 8 * hour);
  }
}

TEST_F(clock_guard_test, a_step_back_can_be_undone) {
  clock_guard guard(read(exact), real());
  uptime += day;
  EXPECT_EQ(guard.observe(read(-2 * hour)), real() - 2 * hour);
  EXPECT_EQ(guard.observe(read(exact)), real());
}

} // namespace
} // namespace troupe::policies::cluster
