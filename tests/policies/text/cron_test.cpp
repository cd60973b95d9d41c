#include "policies/text/cron.hpp"
#include "policies/api/time.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono;

/// The next starts after a time, as "11-22 12:05".
std::string next_starts(std::string_view schedule, std::string_view after, const cron_zone& zone = {}, int count = 1) {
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

/// Reads the footer of a file without changes.
cron_zone zone_with_rule(std::string_view rule) {
  std::string header = "TZif2" + std::string(15 + 24, '\0'), file = header;
  header[39] = 1;
  return *cron_zone::parse(file + header + std::string(6, '\0') + "\n" + std::string(rule) + "\n");
}

TEST(cron_expression, follows_the_clocks_of_its_zone) {
  auto berlin = zone_with_rule("CET-1CEST,M3.5.0,M10.5.0/3");
  auto havana = zone_with_rule("CST5CDT,M3.2.0/0,M11.1.0/1");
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

} // namespace troupe::policies::controllers
