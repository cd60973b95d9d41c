#pragma once
#include "policies/api/object_table.hpp"
#include "policies/backup/interface/backup_history.hpp"
#include "policies/volumes/interface/backup_job.hpp"
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

/// Which local volumes are backed up together and when, and what the destination stores for them.
namespace troupe::policies::cluster {

struct storage_objects {
  api::object_table claims{}, volumes{}, classes{}, namespaces{};
};

/// A bound PVC and its volume.
struct local_claim {
  api::object_ptr claim{}, volume{};
  bool selected{}, excluded{}; ///< By the annotation troupe.dev/backup
};

struct volume_selection {
  std::vector<local_claim> claims{};
  std::vector<local_claim> unsupported{}; ///< Their volumes are not local.
  std::vector<std::string> errors{};      ///< Annotations that request a backup in vain
  std::vector<std::string> warnings{};    ///< Volumes that are not where their StorageClass says

  /// Returns the PVCs that get no scheduled backup, although the user has not excluded them.
  [[nodiscard]] std::vector<std::string> left_out() const;
};

/// A PVC's annotation overrides that of its namespace, which overrides that of its StorageClass.
[[nodiscard]] volume_selection select_volumes(const storage_objects& objects);

/// Whether this is a local volume whose directory must exist, because it is neither moving nor being deleted.
[[nodiscard]] bool must_have_directory(const api::object& volume);

/// Returns `first` and the candidates on its node that share a pod with it, directly or through another candidate.
[[nodiscard]] std::vector<local_claim> consistency_group(const local_claim& first, std::vector<local_claim> candidates,
                                                         const api::object_table& pods);

/// Describes a volume to a node's backup agent.
[[nodiscard]] job_target job_target_of(const api::object& volume);

/// Fails if the volume must not be backed up now. `planned` is the volume when the backup was requested, and `current`
/// is null if it was deleted since.
[[nodiscard]] error_or<> check_ready_for_backup(const api::object& planned, const api::object_ptr& current);

/// The name of a backup's file in the index has all its fields, so one listing finds all backups.
[[nodiscard]] std::string index_file(const backup_entry& backup);
[[nodiscard]] std::optional<backup_entry> parse_index_file(std::string_view file);

/// Each PVC has a repository in each lineage. A recreated PVC gets a new one, so backups of an empty volume cannot
/// displace those of the lost one.
[[nodiscard]] std::string repository_folder(const backup_entry& backup);
/// The file with that repository's `repository_check`, as the lineage `verifier` has written it.
[[nodiscard]] std::string check_file(const backup_entry& backup, std::string_view verifier);

/// Whether a PVC or a namespace was deleted, or began to terminate, since it was `before`. `current` may be null.
[[nodiscard]] bool was_deleted_since(const api::object& before, const api::object_ptr& current);

/// How long a job of a node, or one pass of a move, may take. The caller must count the bytes itself.
[[nodiscard]] api::duration volume_transfer_timeout(std::uint64_t transferred_bytes);

} // namespace troupe::policies::cluster
