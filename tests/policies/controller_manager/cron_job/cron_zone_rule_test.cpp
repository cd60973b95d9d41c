#include "policies/controller_manager/cron_job/cron_zone_rule.hpp"
#include "policies/api/time.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono;

TEST(cron_zone_rule, tells_summer_from_winter) {
  constexpr std::string_view berlin = "CET-1CEST,M3.5.0,M10.5.0/3", new_york = "EST5EDT,M3.2.0,M11.1.0",
                             sydney = "AEST-10AEDT,M10.1.0,M4.1.0/3", nuuk = "<-02>2<-01>,M3.5.0/-1,M10.5.0/0";
  struct {
    std::string_view rule, time;
    int minutes;
  } cases[] = {
      {"UTC0", "2026-07-01T00:00:00Z", 0},
      {"<+0530>-5:30", "2026-07-01T00:00:00Z", 330},
      {berlin, "2026-01-01T00:00:00Z", 60},
      {berlin, "2026-03-29T00:59:59Z", 60},
      {berlin, "2026-03-29T01:00:00Z", 120},
      {berlin, "2026-10-25T00:59:59Z", 120},
      {berlin, "2026-10-25T01:00:00Z", 60},
      {new_york, "2026-03-08T06:59:59Z", -300},
      {new_york, "2026-03-08T07:00:00Z", -240},
      {new_york, "2026-11-01T06:00:00Z", -300},
      {sydney, "2026-01-01T00:00:00Z", 660},
      {sydney, "2026-07-01T00:00:00Z", 600},
      {nuuk, "2026-03-29T00:59:59Z", -120},
      {nuuk, "2026-03-29T01:00:00Z", -60},
      {"AAA0BBB,J60/0,J61/0", "2024-02-29T12:00:00Z", 0},
      {"AAA0BBB,J60/0,J61/0", "2024-03-01T12:00:00Z", 60},
      {"AAA0BBB,59/0,60/0", "2024-02-29T12:00:00Z", 60},
  };
  for (auto& c : cases) {
    auto rule = cron_zone_rule::parse(c.rule);
    ASSERT_TRUE(rule) << c.rule;
    EXPECT_EQ(rule->offset_at(floor<seconds>(*api::parse_time(c.time))), minutes(c.minutes)) << c.rule << " " << c.time;
  }
}

TEST(cron_zone_rule, refuses_nonsense) {
  for (auto text : {"", "CET", "CET-", "C1", "CET-1CEST", "CET-1CEST,M3.5.0", "CET-1CEST,M13.5.0,M10.5.0", "CET-1 "})
    EXPECT_FALSE(cron_zone_rule::parse(text)) << text;
}

} // namespace

} // namespace troupe::policies::controllers
