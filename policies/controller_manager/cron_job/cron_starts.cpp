#include "policies/controller_manager/cron_job/cron_starts.hpp"

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono;

constexpr int many_starts = 100;

/// Intervals are counted from the last start.
cron_starts starts_of_interval(seconds interval, sys_seconds since, sys_seconds now) {
  if (now < since) return {std::nullopt, since + interval, false};
  auto count = (now - since) / interval;
  auto last = since + count * interval;
  return {count > 0 ? std::optional(last) : std::nullopt, last + interval, count > many_starts};
}

} // namespace

cron_starts starts_since(const troupe::text::cron_expression& schedule, absl::TimeZone zone, sys_seconds since,
                         sys_seconds now) {
  if (schedule.interval() > seconds(0)) return starts_of_interval(schedule.interval(), since, now);
  cron_starts out;
  out.next = schedule.next(std::max(since, now), zone);
  int count = 0;
  auto t = schedule.next(since, zone);
  for (; t && *t <= now && count <= many_starts; t = schedule.next(*t, zone), ++count) out.due = t;
  if (count <= many_starts) return out;
  out.many_missed = true;
  // Of years of missed starts only the last ones are looked at.
  for (seconds back = hours(1);; back *= 2) {
    auto first = schedule.next(std::max(*out.due, now - back), zone);
    if (first && *first > now && now - back > *out.due) continue;
    for (t = first; t && *t <= now; t = schedule.next(*t, zone)) out.due = t;
    return out;
  }
}

} // namespace troupe::policies::controllers
