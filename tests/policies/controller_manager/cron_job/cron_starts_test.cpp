#include "policies/controller_manager/cron_job/cron_job.hpp"
#include "policies/api/time.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono;

TEST(cron_starts, only_the_last_missed_one_is_due) {
  struct {
    std::string_view schedule, since, due, next;
    bool many;
  } cases[] = {
      {"0 * * * *", "2026-11-22T11:30:00Z", "11-22T12:00", "11-22T13:00", false},
      {"0 * * * *", "2026-11-22T12:00:00Z", "", "11-22T13:00", false},
      {"0 * * * *", "2026-11-20T00:00:00Z", "11-22T12:00", "11-22T13:00", false},
      {"0 * * * *", "2026-11-22T12:30:00Z", "", "11-22T13:00", false},
      {"0 * * * *", "2026-11-18T08:00:00Z", "11-22T12:00", "11-22T13:00", false},
      {"0 * * * *", "2026-11-18T07:00:00Z", "11-22T12:00", "11-22T13:00", true},
      {"* * * * *", "2020-01-01T00:00:00Z", "11-22T12:00", "11-22T12:01", true},
      {"30 6-16/4 * * 1-5", "2010-01-01T00:00:00Z", "11-20T14:30", "11-23T06:30", true},
      {"@every 25m", "2026-11-22T11:00:00Z", "11-22T11:50", "11-22T12:15", false},
      {"@every 25m", "2026-11-22T11:50:00Z", "", "11-22T12:15", false},
      {"@every 1m", "2026-11-21T11:00:30Z", "11-22T11:59", "11-22T12:00", true},
      {"59 23 31 2 *", "2026-11-21T11:00:00Z", "", "", false},
  };
  auto now = floor<seconds>(*api::parse_time("2026-11-22T12:00:00Z"));
  auto text = [](std::optional<sys_seconds> t) { return t ? api::format_time(*t).substr(5, 11) : std::string(); };
  for (auto& c : cases) {
    auto starts = starts_since(*troupe::text::cron_expression::parse(c.schedule), {},
                               floor<seconds>(*api::parse_time(c.since)), now);
    EXPECT_EQ(text(starts.due), c.due) << c.schedule << " since " << c.since;
    EXPECT_EQ(text(starts.next), c.next) << c.schedule << " since " << c.since;
    EXPECT_EQ(starts.many_missed, c.many) << c.schedule << " since " << c.since;
  }
}

} // namespace

} // namespace troupe::policies::controllers
