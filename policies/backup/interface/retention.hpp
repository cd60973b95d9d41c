#pragma once
#include "policies/backup/interface/backup_history.hpp"

/// Which backups of one source are deleted. A backup is usable unless it is known to be damaged.
namespace troupe::policies::cluster {

/// Returns the backups that are older than `retention` usable ones, and that no invariant needs.
[[nodiscard]] backup_list expired_backups(const backup_list& history, std::size_t retention);

/// Returns the backups that stay. Two backups can have the same ID, because a node chooses it.
[[nodiscard]] backup_list backups_except(backup_list history, const backup_list& deleted);

/// A deletion of backups from the history of one source.
struct backup_deletion {
  backup_list history{}; ///< Includes the backups in `deleted`
  backup_list deleted{};
  std::string lineage{}; ///< Of the cluster that deletes them
  std::size_t retention{};
};

/// States the invariants of retention, and returns the first one that the deletion violates.
[[nodiscard]] std::optional<std::string_view> violated_invariant(const backup_deletion& deletion);

/// Returns the expired backups after it has asserted those invariants. Delete only what this function returns.
[[nodiscard]] backup_list backups_to_delete(const backup_list& history, std::string_view lineage,
                                            std::size_t retention);

} // namespace troupe::policies::cluster
