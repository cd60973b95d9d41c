#pragma once
#include <absl/time/time.h>
#include <optional>
#include <string>

namespace troupe::policies::cel {

using time_zone_loader = std::optional<absl::TimeZone> (*)(const std::string& name);

/// Sets the time zone database for all expressions in the process. Without one, only UTC and offsets are valid.
void set_time_zone_loader(time_zone_loader loader);

} // namespace troupe::policies::cel
