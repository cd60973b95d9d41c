#include "policies/backup/interface/retention.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/framework/mutations.hpp"
#include <algorithm>
#include <functional>
#include <set>
#include <tuple>
#include <utility>

namespace troupe::policies::cluster {

backup_list expired_backups(const backup_list& history, std::size_t retention) {
  backup_list expired;
  std::size_t usable = 0;
  bool has_verified = false, has_data = false, has_complete = false, has_complete_data = false;
  std::set<std::int64_t> keys{0};
  for (auto each = history.rbegin(); each != history.rend(); ++each) {
    bool stays = usable < retention;
    if (!each->is_damaged() || mutations::active(mutations::bug::pruned_last_backup)) {
      ++usable;
      if (each->is_verified() && !std::exchange(has_verified, true)) stays = true;
      if (each->bytes > 0 && !std::exchange(has_data, true)) stays = true;
      if (each->caveat.empty() && !std::exchange(has_complete, true)) stays = true;
      if (each->caveat.empty() && each->bytes > 0 && !std::exchange(has_complete_data, true)) stays = true;
      if (keys.insert(each->key_revision).second) stays = true;
    }
    if (!stays) expired.push_back(*each);
  }
  std::ranges::reverse(expired);
  return expired;
}

backup_list backups_except(backup_list history, const backup_list& deleted) {
  const auto identity = [](const backup_entry& each) {
    return std::tie(each.id, each.sequence, each.taken, each.bytes);
  };
  std::erase_if(history, [&](const auto& each) { return std::ranges::count(deleted, identity(each), identity) > 0; });
  return history;
}

std::optional<std::string_view> violated_invariant(const backup_deletion& deletion) {
  auto kept = backups_except(deletion.history, deletion.deleted);
  std::erase_if(kept, std::mem_fn(&backup_entry::is_damaged));
  for (const auto& backup : deletion.deleted) {
    const auto count_newer = [&](const auto& qualifies) {
      return static_cast<std::size_t>(std::ranges::count_if(
          kept, [&](const backup_entry& each) { return each.sequence >= backup.sequence && qualifies(each); }));
    };
    if (backup.lineage != deletion.lineage) return "retention deletes only backups of the cluster's own lineage";
    if (count_newer([](const auto&) { return true; }) < deletion.retention)
      return "retention keeps the configured number of usable backups";
    if (backup.is_damaged()) continue;
    if (backup.is_verified() && count_newer([](const auto& each) { return each.is_verified(); }) == 0)
      return "retention keeps the newest verified backup";
    // A volume can be emptied by mistake, and a backup that skipped a hook may lack a database dump.
    const auto is_as_complete = [&](const backup_entry& each) {
      return (each.bytes > 0 || backup.bytes <= 0) && (each.caveat.empty() || !backup.caveat.empty());
    };
    if ((backup.bytes > 0 || backup.caveat.empty()) && count_newer(is_as_complete) == 0)
      return "retention keeps the newest backup with data and without a caveat";
    // Volume backups cannot be read without their key, and the only other copy is in the store.
    const auto has_same_key = [&](const backup_entry& each) { return each.key_revision == backup.key_revision; };
    if (backup.key_revision != 0 && count_newer(has_same_key) == 0)
      return "retention keeps a cluster backup with each key for volume backups";
  }
  return std::nullopt;
}

backup_list backups_to_delete(const backup_list& history, std::string_view lineage, std::size_t retention) {
  auto expired = expired_backups(history, retention);
  if (const auto violated = violated_invariant({history, expired, std::string(lineage), retention}))
    invariant_failed(*violated);
  return expired;
}

} // namespace troupe::policies::cluster
