#pragma once
#include "policies/volumes/interface/backup_job.hpp"
#include "policies/volumes/volume_backup.hpp"

namespace troupe::policies::cluster {

/// The content of a backup's file in the index: what a restore needs to recreate the PVC, and what the next backup
/// needs to notice that it is incomplete.
struct index_record {
  std::string node{}, handle{}, reclaim_policy{};
  api::json::object labels{}, annotations{}, spec{}; ///< Of the PVC
  std::string selection{};                           ///< The PVC's own annotation troupe.dev/backup
  bool is_scheduled = false;
  bool needs_hook = false;          ///< A later backup without a pre hook is incomplete.
  std::vector<std::string> group{}; ///< The names of the PVCs that were saved at the same instant
  std::string caveat{};             ///< Why the backup may lack data
  volume_origin origin{};

  [[nodiscard]] std::string_view volume_name() const { return api::string_at(spec, {"volumeName"}); }
  [[nodiscard]] std::string_view class_name() const { return api::string_at(spec, {"storageClassName"}); }

  [[nodiscard]] std::string encode() const;
  /// Returns nothing if the file is damaged.
  [[nodiscard]] static std::optional<index_record> decode(std::string_view encoded);
};

/// Returns the part of the record that is known before the backup.
[[nodiscard]] index_record describe_claim(const local_claim& local, const std::vector<local_claim>& group);

/// The records of the earlier backups of a PVC name. A missing or damaged record has the default values.
struct earlier_records {
  /// Of the default for a restore. A restored cluster or PVC starts a repository, so this may be in another one.
  index_record previous{};
  bool is_same_repository = false; ///< Whether `previous` is in the repository of the new backup
  index_record newest{};           ///< In any lineage
};

/// Completes the record of a new backup. It compares the node's result with the earlier records, to notice a skipped
/// hook or a disk that is no longer mounted. `record.needs_hook` has what the store remembers.
[[nodiscard]] index_record complete_record(index_record record, const saved_snapshot& snapshot,
                                           const earlier_records& earlier);

} // namespace troupe::policies::cluster
