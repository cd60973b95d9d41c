#include "policies/cluster/backup_schedule.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

constexpr std::string_view backup_suffix = ".backup", partial_suffix = ".part";

} // namespace

backup_names::backup_names(std::string_view cluster_id, std::string_view node)
    : prefix_(fmt::format("troupe-{}-{}-", cluster_id.substr(0, 8), node)) {}

std::string backup_names::at(api::time_point taken) const {
  auto stamp = api::format_time(taken);
  std::erase_if(stamp, [](char c) { return c == '-' || c == ':'; });
  return fmt::format("{}{}{}", prefix_, stamp, backup_suffix);
}

std::optional<api::time_point> backup_names::time_of(std::string_view name) const {
  constexpr std::size_t stamp_size = std::string_view("20260101T120000Z").size();
  if (name.size() != prefix_.size() + stamp_size + backup_suffix.size()) return std::nullopt;
  std::string stamp(name.substr(prefix_.size(), stamp_size));
  stamp.insert(13, ":").insert(11, ":").insert(6, "-").insert(4, "-");
  const auto taken = api::parse_time(stamp);
  return taken && at(*taken) == name ? taken : std::nullopt;
}

bool backup_names::is_partial(std::string_view name) const {
  return name.ends_with(partial_suffix) && time_of(name.substr(0, name.size() - partial_suffix.size()));
}

std::optional<api::time_point> backup_names::newest(const std::vector<std::string>& names, api::time_point now) const {
  std::optional<api::time_point> out;
  for (const auto& name : names)
    if (const auto taken = time_of(name); taken && *taken <= now) out = std::max(out, taken);
  return out;
}

std::vector<std::string> backup_names::expired(std::vector<std::string> names, std::size_t retention,
                                               api::time_point now) const {
  std::erase_if(names, [&](const std::string& name) {
    const auto taken = time_of(name);
    return !taken || *taken > now;
  });
  std::ranges::sort(names);
  names.resize(names.size() - std::min(names.size(), retention));
  return names;
}

bool is_backup_due(std::optional<api::time_point> newest, api::duration interval, api::time_point now) {
  return !newest || now >= *newest + interval;
}

api::duration backup_retry_delay(api::duration interval) {
  return std::min<api::duration>(interval, std::chrono::minutes(5));
}

api::time_point next_backup_round(const backup_result& last, api::duration interval, api::time_point now) {
  if (!last.saved || !last.failure.reason.empty()) return now + backup_retry_delay(interval);
  return *last.saved + interval;
}

node::component_failure backup_problem(const backup_result& last, api::duration interval, api::time_point now) {
  // A backup may take longer than a very short interval.
  const auto limit = std::max<api::duration>(2 * interval, std::chrono::minutes(10));
  if (!last.failure.reason.empty() || !last.saved || now - *last.saved <= limit) return last.failure;
  return {"BackupStale", "the newest backup was taken at " + api::format_time(*last.saved)};
}

} // namespace troupe::policies::cluster
