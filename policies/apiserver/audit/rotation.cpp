#include "policies/apiserver/audit/rotation.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::audit {

namespace {

constexpr std::size_t stamp_size = 23; ///< "2026-11-22T16-02-28.123"

struct parts {
  std::string_view stem, extension;
};
parts split(std::string_view file) {
  auto dot = file.rfind('.');
  if (dot == std::string_view::npos) return {file, {}};
  return {file.substr(0, dot), file.substr(dot)};
}

/// When a file was put aside; nothing if it is none of `file`.
std::optional<api::time_point> put_aside(std::string_view file, std::string_view there) {
  auto [stem, extension] = split(file);
  if (there.size() != file.size() + 1 + stamp_size || !there.starts_with(stem) || there[stem.size()] != '-' ||
      !there.ends_with(extension))
    return {};
  std::string stamp(there.substr(stem.size() + 1, stamp_size));
  stamp[13] = stamp[16] = ':';
  return api::parse_time(stamp + "Z");
}

} // namespace

std::string backup_name(std::string_view file, api::time_point now) {
  auto [stem, extension] = split(file);
  auto stamp = api::format_micro_time(now).substr(0, stamp_size);
  stamp[13] = stamp[16] = '-';
  return fmt::format("{}-{}{}", stem, stamp, extension);
}

std::vector<std::string> outdated(std::string_view file, const std::vector<std::string>& there, const rotation& keep,
                                  api::time_point now) {
  std::vector<std::pair<api::time_point, std::string>> old;
  for (auto& name : there)
    if (auto at = put_aside(file, name)) old.emplace_back(*at, name);
  std::sort(old.rbegin(), old.rend());
  std::vector<std::string> out;
  for (std::size_t i = 0; i < old.size(); ++i) {
    const bool too_many = keep.backups > 0 && i >= static_cast<std::size_t>(keep.backups);
    if (too_many || (keep.days > 0 && now - old[i].first > std::chrono::days(keep.days))) out.push_back(old[i].second);
  }
  return out;
}

} // namespace troupe::policies::audit
