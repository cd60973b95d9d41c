#pragma once
#include "policies/text/error.hpp"
#include <string_view>

namespace troupe::policies::validation {

/// A cron schedule has five fields (minute, hour, day of month, month, day of week), a descriptor such as `@daily`,
/// or `@every` and a duration. A leading `TZ=` or `CRON_TZ=` is skipped.
[[nodiscard]] error_or<> validate_schedule(std::string_view schedule);

} // namespace troupe::policies::validation
