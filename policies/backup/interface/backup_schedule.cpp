#include "policies/backup/interface/backup_schedule.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cluster {

backup_names::backup_names(std::string_view cluster_id) : prefix_(fmt::format("troupe-{:.8}-", cluster_id)) {}

std::string backup_names::name_of(const backup_entry& backup) const {
  auto stamp = api::format_time(backup.taken);
  std::erase_if(stamp, [](char c) { return c == '-' || c == ':'; });
  return fmt::format("{}{}-{}{}.backup", prefix_, backup.source, stamp, backup.name_suffix());
}

std::optional<backup_entry> backup_names::parse(std::string_view name) const {
  constexpr std::size_t stamp_size = std::string_view("20260101T120000Z").size();
  const auto hyphen = name.rfind('-');
  if (!name.starts_with(prefix_) || hyphen <= prefix_.size() || name.size() <= hyphen + stamp_size) return std::nullopt;
  std::string stamp(name.substr(hyphen + 1, stamp_size));
  stamp.insert(13, ":").insert(11, ":").insert(6, "-").insert(4, "-");
  const auto taken = api::parse_time(stamp);
  if (!taken) return std::nullopt;
  backup_entry backup{{}, *taken, std::string(name.substr(prefix_.size(), hyphen - prefix_.size())), std::string(name)};
  const auto suffix = name.substr(hyphen + 1 + stamp_size);
  backup.read_name_suffix(suffix.substr(0, suffix.find('.')));
  if (name_of(backup) != name) return std::nullopt;
  return backup;
}

api::duration backup_retry_delay(api::duration interval) {
  return std::min<api::duration>(interval, std::chrono::minutes(5));
}

api::time_point next_backup_round(const backup_result& last, api::duration interval, api::time_point now,
                                  api::duration listing_period) {
  if (!last.saved || !last.failure.reason.empty()) return now + backup_retry_delay(interval);
  return std::min(*last.saved + interval, now + std::min(interval, listing_period));
}

node::component_failure backup_problem(const backup_result& last, api::duration interval, api::time_point now) {
  // A backup may take longer than a very short interval.
  const auto limit = std::max<api::duration>(2 * interval, std::chrono::minutes(10));
  if (!last.failure.reason.empty() || !last.saved || now - *last.saved <= limit) return last.failure;
  return {"BackupStale", "the newest backup was taken at " + api::format_time(*last.saved)};
}

} // namespace troupe::policies::cluster
