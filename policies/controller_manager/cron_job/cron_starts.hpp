#pragma once
#include "policies/text/cron.hpp"

namespace troupe::policies::controllers {

/// Where a schedule stands.
struct cron_starts {
  std::optional<std::chrono::sys_seconds> due;  ///< the last start up to now; older ones are not made up for
  std::optional<std::chrono::sys_seconds> next; ///< the first one after now
  bool many_missed = false;                     ///< over 100: perhaps a clock was wrong
};

/// `since`: the last start that was made, or the beginning of the schedule.
[[nodiscard]] cron_starts starts_since(const troupe::text::cron_expression& schedule, absl::TimeZone zone,
                                       std::chrono::sys_seconds since, std::chrono::sys_seconds now);

} // namespace troupe::policies::controllers
