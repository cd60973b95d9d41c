#include "policies/runtime/log_rotation.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <functional>

namespace troupe::policies::oci {

std::string_view rotation_order(std::string_view name) {
  constexpr std::string_view marker = ".log.";
  const auto at = name.find(".log.2");
  if (at == std::string_view::npos) return {};
  name.remove_prefix(at + marker.size());
  return name.substr(0, name.find(".gz"));
}

std::vector<std::string> rotated_files(const std::vector<std::string>& names, std::string_view log) {
  const auto prefix = std::string(log) + ".";
  std::vector<std::string> out;
  for (const auto& name : names)
    if (name.starts_with(prefix) && !name.ends_with(".tmp") && !rotation_order(name).empty()) out.push_back(name);
  std::ranges::stable_sort(out, {}, rotation_order);
  // An interrupted compression has left both forms of a file.
  const auto repeated = std::ranges::unique(out, {}, rotation_order);
  out.erase(repeated.begin(), repeated.end());
  return out;
}

std::string rotated_name(const std::vector<std::string>& names, std::string_view log, std::string_view time) {
  std::string stamp;
  for (const char c : time.substr(0, time.find_first_of(".Z")))
    if (c != '-' && c != ':') stamp += c == 'T' ? '-' : c;
  std::string_view newest;
  for (const auto& name : names)
    newest = std::max(newest, rotation_order(name));
  if (stamp > newest) return fmt::format("{}.{}", log, stamp);
  const auto newest_time = text::take_until(newest, '.');
  return fmt::format("{}.{}.{:09}", log, newest_time, text::leading_number<std::uint64_t>(newest) + 1);
}

std::vector<log_file_size> plan_log_cleanup(std::vector<log_file_size> files, std::string_view log,
                                            const log_limits& limits) {
  const std::uint32_t rotated_max = std::max(limits.files, 2U) - 1;
  auto room = limits.file_bytes == 0 ? UINT64_MAX : limits.file_bytes * rotated_max;
  for (const auto& file : files)
    if (rotation_order(file.name).empty() && file.name != log) room -= std::min(room, file.bytes);
  room = std::max(room, limits.file_bytes);
  std::erase_if(files, [](const auto& file) { return rotation_order(file.name).empty(); });
  std::ranges::stable_sort(files, std::greater(), [](const auto& file) { return rotation_order(file.name); });
  std::vector<log_file_size> out;
  for (std::size_t i = 0; i < files.size(); ++i) {
    const auto& [name, bytes] = files[i];
    const bool cannot_shrink = name.find(".gz") != std::string::npos;
    if (i >= rotated_max || (bytes > room && cannot_shrink)) room = 0;
    if (bytes > room || room == 0) out.push_back({name, room});
    room -= std::min(room, bytes);
  }
  return out;
}

} // namespace troupe::policies::oci
