#include "policies/text/cron.hpp"
#include "policies/api/time.hpp"
#include <gtest/gtest.h>

namespace troupe::text {

namespace {

using namespace std::chrono;

/// The next starts after a time, as "11-22 12:05".
std::string next_starts(std::string_view schedule, std::string_view after, absl::TimeZone zone = {}, int count = 1) {
  auto parsed = cron_expression::parse(schedule);
  if (!parsed) return "invalid";
  std::string out;
  std::optional t = floor<seconds>(*api::parse_time(after));
  for (int i = 0; i < count; ++i) {
    t = parsed->next(*t, zone);
    if (!t) return out + "none";
    out += (i > 0 ? ", " : "") + api::format_time(*t).substr(5, 11);
  }
  return out;
}

TEST(cron_expression, finds_the_next_start) {
  // A Sunday.
  constexpr std::string_view noon_text = "2026-11-22T12:00:00Z";
  struct {
    std::string_view schedule, next;
  } cases[] = {
      {"* * * * *", "11-22T12:01"},
      {"*/5 * * * *", "11-22T12:05"},
      {"7/20 * * * *", "11-22T12:07"},
      {"0 * * * *", "11-22T13:00"},
      {"30 11 * * *", "11-23T11:30"},
      {"0 0 * * 1-5", "11-23T00:00"},
      {"0 0 * * FRI", "11-27T00:00"},
      {"0 0 1 * *", "12-01T00:00"},
      {"0 0 1 jan ?", "01-01T00:00"},
      {"0 0 13 * 5", "11-27T00:00"},
      {"0 0 */2 * 5", "11-23T00:00"},
      {"0 0 */2 * */1", "11-23T00:00"},
      {"0 6,18 * * *", "11-22T18:00"},
      {"59 23 31 2 *", "none"},
      {"0 0 29 2 *", "02-29T00:00"},
      {"@hourly", "11-22T13:00"},
      {"@daily", "11-23T00:00"},
      {"@midnight", "11-23T00:00"},
      {"@weekly", "11-29T00:00"},
      {"@monthly", "12-01T00:00"},
      {"@yearly", "01-01T00:00"},
      {"@annually", "01-01T00:00"},
      {"@every 1h30m", "11-22T13:30"},
      {"@every 1.5h", "11-22T13:30"},
      {"@every 90", "invalid"},
      {"@never", "invalid"},
      {"* * * *", "invalid"},
      {"60 * * * *", "invalid"},
      {"* * 0 * *", "invalid"},
      {"5-1 * * * *", "invalid"},
      {"*/0 * * * *", "invalid"},
      {"x * * * *", "invalid"},
  };
  for (auto& c : cases) EXPECT_EQ(next_starts(c.schedule, noon_text), c.next) << c.schedule;
  EXPECT_EQ(next_starts("* * * * *", "2026-11-22T12:00:59Z"), "11-22T12:01");
}

absl::TimeZone named_zone(const std::string& name) {
  absl::TimeZone zone;
  EXPECT_TRUE(absl::LoadTimeZone(name, &zone)) << name << " is missing; install tzdata";
  return zone;
}

TEST(cron_expression, utc_offset_follows_daylight_saving_time) {
  struct {
    std::string zone, time;
    int minutes;
  } cases[] = {
      {"UTC", "2026-07-01T00:00:00Z", 0},
      {"Asia/Kolkata", "2026-07-01T00:00:00Z", 330},
      {"Europe/Berlin", "2026-03-29T00:59:59Z", 60},
      {"Europe/Berlin", "2026-03-29T01:00:00Z", 120},
      {"Europe/Berlin", "2026-10-25T00:59:59Z", 120},
      {"Europe/Berlin", "2026-10-25T01:00:00Z", 60},
      {"Europe/Berlin", "2060-07-01T00:00:00Z", 120},
      {"America/New_York", "2026-03-08T06:59:59Z", -300},
      {"America/New_York", "2026-03-08T07:00:00Z", -240},
      {"America/New_York", "2026-11-01T06:00:00Z", -300},
      {"Australia/Sydney", "2026-01-01T00:00:00Z", 660},
      {"Australia/Sydney", "2026-07-01T00:00:00Z", 600},
      {"America/Nuuk", "2026-03-29T00:59:59Z", -120},
      {"America/Nuuk", "2026-03-29T01:00:00Z", -60},
  };
  for (auto& c : cases)
    EXPECT_EQ(utc_offset(named_zone(c.zone), floor<seconds>(*api::parse_time(c.time))), minutes(c.minutes))
        << c.zone << " " << c.time;
}

TEST(cron_expression, an_interval_is_at_least_one_second) {
  for (const auto* schedule : {"@every 0", "@every 0s", "@every 10ms", "@every -5m"})
    EXPECT_EQ(cron_expression::parse(schedule).value().interval(), seconds(1)) << schedule;
}

TEST(cron_expression, follows_the_clocks_of_its_zone) {
  auto berlin = named_zone("Europe/Berlin");
  auto havana = named_zone("America/Havana");
  EXPECT_EQ(next_starts("0 9 * * *", "2026-03-27T12:00:00Z", berlin, 3), "03-28T08:00, 03-29T07:00, 03-30T07:00");
  EXPECT_EQ(next_starts("30 2 * * *", "2026-03-27T12:00:00Z", berlin, 2), "03-28T01:30, 03-30T00:30")
    << "on the 29th there is no half past two";
  EXPECT_EQ(next_starts("30 2 * * *", "2026-10-24T12:00:00Z", berlin, 3), "10-25T00:30, 10-25T01:30, 10-26T01:30")
    << "on the 25th there are two";
  EXPECT_EQ(next_starts("0 1 * * *", "2026-03-07T12:00:00Z", havana, 2), "03-08T05:00, 03-09T05:00")
    << "the day begins at one";
  EXPECT_EQ(next_starts("0 0 1 4 *", "2026-03-01T00:00:00Z", berlin), "03-31T22:00");
}

} // namespace

} // namespace troupe::text
