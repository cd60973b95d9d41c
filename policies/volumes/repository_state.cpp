#include "policies/volumes/repository_state.hpp"
#include "policies/backup/interface/retention.hpp"
#include <algorithm>
#include <utility>

namespace troupe::policies::cluster {

std::set<std::string> repository_state::files_in(std::string_view folder) const {
  std::set<std::string> names;
  for (auto each = files.lower_bound(std::string(folder)); each != files.end() && each->first.starts_with(folder);
       ++each)
    names.insert(each->first);
  return names;
}

std::set<std::string> repository_state::snapshots_except(const backup_list& kept) const {
  auto names = files_in("snapshots/");
  for (const auto& each : kept)
    names.erase(snapshot_file(files, each));
  return names;
}

bool repository_state::has_changed() const {
  if (backups.empty()) return false;
  return check.has_lost(files) || !check.unreadable.empty() || check.key_hash != rules.key_hash ||
         (!check.is_partial && !check.covers(backups));
}

bool repository_state::has_garbage() const {
  if (!rules.is_owner || !files.contains("config")) return false;
  return !expired_backups(backups, rules.retention).empty() || (check.needs_prune && can_prune());
}

bool repository_state::can_prune() const { return std::ranges::none_of(backups, &backup_entry::is_damaged); }

bool repository_state::has_spare_room(std::optional<std::int64_t> free_bytes) const {
  std::uint64_t bytes = 0;
  for (const auto& each : files)
    bytes += each.second;
  return !free_bytes || std::cmp_greater(*free_bytes, bytes / 2);
}

api::duration repository_state::time_to_maintenance(bool has_claim, api::time_point now) const {
  // Each backup includes a verification, so the next one gets time to finish.
  const auto period = rules.interval * 5 / 4;
  if (backups.empty()) return period;
  if (has_changed() || (has_claim && has_garbage()) || is_older_than(check.time, period, now)) return {};
  return check.time + period - now;
}

scrub_scope repository_state::maintenance_scope(api::time_point now) const {
  // After a failure, maintenance runs every few minutes. It must not read gigabytes each time.
  const bool has_new_backup = !backups.empty() && backups.back().id != check.scrubbed;
  const bool reads_data = has_new_backup || is_older_than(check.time, rules.interval / 2, now);
  return reads_data ? scrub_scope::rotating : scrub_scope::metadata;
}

bool repository_state::needs_creation() const {
  return !files.contains("config") || std::ranges::includes(check.corrupt, files_in("keys/"));
}

bool repository_state::needs_index_repair() const {
  return check.has_leftovers || check.has_gained(files) || backups.empty() ||
         !std::ranges::all_of(backups, &backup_entry::is_verified);
}

std::set<std::string> repository_state::unverified_index_files(std::string_view backup_id) const {
  // An interrupted backup adds index files that nothing has verified, and restic fails if it cannot load one. A
  // verified backup does not need them.
  const auto backup = std::ranges::find(backups, backup_id, &backup_entry::id);
  if (backup == backups.end() || !backup->is_verified()) return {};
  auto names = files_in("index/");
  std::erase_if(names, [&](const std::string& name) { return check.includes(*files.find(name)); });
  return names;
}

} // namespace troupe::policies::cluster
