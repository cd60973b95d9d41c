#include "policies/backup/interface/cluster_series.hpp"
#include <algorithm>

namespace troupe::policies::cluster {

backup_entry next_cluster_backup(const backup_names& names, const backup_list& existing, std::string_view node,
                                 std::string_view lineage, api::time_point now) {
  auto earlier = backups_of(existing, lineage);
  // Hosts take their backups at about the same time, and the order of those does not matter.
  std::erase_if(earlier, [&](const backup_entry& each) {
    return each.source != node && !is_from_the_future(api::time_point(api::duration(each.sequence)), now);
  });
  sort_backups(earlier);
  backup_entry backup{.taken = std::chrono::floor<std::chrono::seconds>(now), .source = std::string(node)};
  backup.lineage = lineage;
  backup.sequence = next_sequence(earlier, backup.taken);
  backup.id = names.name_of(backup);
  return backup;
}

std::optional<std::size_t> next_to_verify(const backup_list& history, api::duration interval, api::time_point now) {
  // A time in the future comes from a wrong clock.
  const auto waits_since = [&](const backup_entry& each) {
    return each.verified <= now ? each.verified.value_or(api::time_point()) : api::time_point();
  };
  // Among backups that have waited equally long, the newest is the most valuable.
  const auto due = std::ranges::min_element(history.rbegin(), history.rend(), {}, waits_since);
  if (due == history.rend() || now - waits_since(*due) < interval) return std::nullopt;
  return static_cast<std::size_t>(history.rend() - due - 1);
}

std::optional<backup_entry> backup_to_upload(const backup_list& local, const backup_list& uploaded, bool is_new) {
  auto newest = newest_usable(local);
  const auto present = newest_usable(uploaded);
  if (newest && present && !is_new && present->sequence >= newest->sequence) return std::nullopt;
  return newest;
}

} // namespace troupe::policies::cluster
