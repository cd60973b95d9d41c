#pragma once
#include <absl/time/time.h>
#include <optional>
#include <string>

namespace troupe::actors {

/// Returns the directory of the host's time zone database, or that of the release bundle if the host has none.
[[nodiscard]] std::string time_zone_directory();

/// Returns a zone of the host's time zone database by its IANA name. Any thread can call this.
[[nodiscard]] std::optional<absl::TimeZone> load_time_zone(const std::string& name);

} // namespace troupe::actors
