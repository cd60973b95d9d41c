#include "actors/framework/base/time_zones.hpp"
#include "net/process/programs.hpp"
#include <filesystem>

namespace troupe::actors {

std::string time_zone_directory() {
  constexpr const char* usual = "/usr/share/zoneinfo/";
  std::error_code error;
  if (net::process::bundle_root().empty() || std::filesystem::is_directory(usual, error)) return usual;
  return net::process::bundled("share/zoneinfo/");
}

std::optional<absl::TimeZone> load_time_zone(const std::string& name) {
  // UTC must work on hosts that have no time zone database.
  if (name == "UTC") return absl::UTCTimeZone();
  // Abseil caches each path forever, so users must not be able to spell one file in many ways.
  const auto path = time_zone_directory() + name;
  if (name.find('.') != name.npos || path.find("//") != path.npos || name.find('\0') != name.npos) return std::nullopt;
  // Abseil also caches failures, so check first that the file exists: the database may be installed later.
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return std::nullopt;
  absl::TimeZone zone;
  return absl::LoadTimeZone(path, &zone) ? std::optional(zone) : std::nullopt;
}

} // namespace troupe::actors
