#pragma once
#include "policies/text/error.hpp"
#include <absl/time/time.h>
#include <optional>
#include <string>

namespace troupe::actors {

/// Returns the directory of the host's time zone database, or that of the release bundle if the host has none.
[[nodiscard]] std::string time_zone_directory();

/// Returns a zone of the host's time zone database by its IANA name. Any thread can call this.
[[nodiscard]] std::optional<absl::TimeZone> load_time_zone(const std::string& name);

/// Whether the database has the zone. A host without a database accepts every name.
[[nodiscard]] bool may_be_time_zone(const std::string& name);

/// Returns the IANA name for a value of the variable TZ, which is a name or the path of a zone file.
[[nodiscard]] error_or<std::string> resolve_time_zone(std::string name);

/// Returns the IANA name of the zone in the variable TZ, or else in /etc/localtime.
[[nodiscard]] error_or<std::string> host_time_zone();

} // namespace troupe::actors
