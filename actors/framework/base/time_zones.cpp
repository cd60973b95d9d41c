#include "actors/framework/base/time_zones.hpp"
#include "net/process/programs.hpp"
#include "net/user_files/text_file.hpp"
#include "policies/text/strings.hpp"
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>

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

bool may_be_time_zone(const std::string& name) {
  std::error_code error;
  return !std::filesystem::is_directory(time_zone_directory(), error) || load_time_zone(name).has_value();
}

namespace {

/// The file is a link into the database, or a copy. Returns `path` itself if no zone matches.
std::string zone_name_of_file(const std::string& path) {
  using net::user_files::read_or_empty;
  constexpr std::string_view database = "/zoneinfo/";
  std::error_code error;
  const auto target = std::filesystem::canonical(path, error).string();
  if (error) return "UTC";
  if (const auto at = target.rfind(database); at != target.npos) return target.substr(at + database.size());
  const auto directory = time_zone_directory(), content = read_or_empty(target);
  const auto named = read_or_empty("/etc/timezone"), table = read_or_empty(directory + "zone.tab");
  std::vector<std::string_view> candidates{text::trim(named, " \r\n"), "UTC"};
  for (const auto line : text::split(table, '\n'))
    if (const auto columns = text::split(line, '\t'); columns.size() > 2) candidates.push_back(columns[2]);
  for (const auto name : candidates)
    if (!name.empty() && read_or_empty(directory + std::string(name)) == content) return std::string(name);
  return path;
}

} // namespace

error_or<std::string> host_time_zone() {
  const char* variable = std::getenv("TZ");
  return resolve_time_zone(variable != nullptr ? variable : "localtime");
}

error_or<std::string> resolve_time_zone(std::string name) {
  if (name.starts_with(':')) name.erase(0, 1);
  if (name == "localtime") name = "/etc/localtime";
  if (name.starts_with('/')) name = zone_name_of_file(name);
  // Other hosts may lack these copies of the database.
  if (name.starts_with("posix/") || name.starts_with("right/")) name.erase(0, name.find('/') + 1);
  if (name.empty() || name == "Etc/UTC") name = "UTC";
  if (!load_time_zone(name))
    return troupe::failure(fmt::format("{} matches no zone in {}", name, time_zone_directory()));
  return name;
}

} // namespace troupe::actors
