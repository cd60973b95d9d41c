#pragma once
#include "policies/volumes/repository_check.hpp"

namespace troupe::policies::cluster {

/// The settings of the cluster that maintains a repository.
struct repository_rules {
  std::string key_hash{};
  api::duration interval{};
  std::size_t retention{};
  bool is_owner = false; ///< The repository belongs to the cluster's lineage. No other cluster may change it.
};

/// What is known about one restic repository, and the work that follows from it.
struct repository_state {
  repository_rules rules{};
  repository_files files{};
  repository_check check{};
  backup_list backups{};

  /// `folder` is a type of restic's files with a final slash, such as "locks/".
  [[nodiscard]] std::set<std::string> files_in(std::string_view folder) const;
  /// Returns the snapshot files that belong to none of `kept`. Interrupted backups also leave such files.
  [[nodiscard]] std::set<std::string> snapshots_except(const backup_list& kept) const;

  /// Whether the last check no longer describes the repository.
  [[nodiscard]] bool has_changed() const;
  /// Whether there are expired backups or unused data to delete.
  [[nodiscard]] bool has_garbage() const;
  /// restic cannot prune while a snapshot refers to lost data.
  [[nodiscard]] bool can_prune() const;
  /// Whether the destination can afford unused data. A bucket does not report its `free_bytes`.
  [[nodiscard]] bool has_spare_room(std::optional<std::int64_t> free_bytes) const;
  /// Returns the time until a verification or a deletion is due. Retention applies only while the PVC exists.
  [[nodiscard]] api::duration time_to_maintenance(bool has_claim, api::time_point now) const;
  /// Returns how much that verification reads.
  [[nodiscard]] scrub_scope maintenance_scope(api::time_point now) const;

  /// Whether restic cannot open the repository, so that the next backup must create it.
  [[nodiscard]] bool needs_creation() const;
  /// Whether restic's index may not match the files. restic does not upload data that its index lists.
  [[nodiscard]] bool needs_index_repair() const;
  /// Returns the index files that a restore of this backup must not see.
  [[nodiscard]] std::set<std::string> unverified_index_files(std::string_view backup_id) const;
};

} // namespace troupe::policies::cluster
