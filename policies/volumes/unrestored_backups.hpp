#pragma once
#include "policies/backup/interface/backup_records.hpp"

/// Accounts for the backups that `troupe backup restore --all` does not restore.
namespace troupe::policies::cluster {

/// A bound PVC and its volume.
struct existing_volume {
  enum class content : std::uint8_t { present, empty, missing, not_local };

  api::object_key claim{};
  std::string uid{};         ///< Of the PVC
  api::time_point created{}; ///< Of the PersistentVolume
  content data{};
};

struct unrestored_backup {
  std::string message{}; ///< Names the PVC, the reason, and the command that restores the backup
  /// The cluster lost this data, so the restore is incomplete. Otherwise a user may have deleted the data on purpose.
  bool is_lost = false;
};

/// Returns one entry for each PVC in `index`, of any lineage, whose data is in none of the `volumes`. It omits a
/// missing volume that has a backup in `lineage` or its ancestors, because the command restores that one.
[[nodiscard]] std::vector<unrestored_backup> find_unrestored_backups(const backup_list& index,
                                                                     const std::vector<existing_volume>& volumes,
                                                                     const backup_lineage& lineage,
                                                                     const restored_claims& restored);

} // namespace troupe::policies::cluster
