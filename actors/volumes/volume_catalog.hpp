#pragma once
#include "actors/backup/interface/destination.hpp"
#include "actors/volumes/interface/volume_operation.hpp"
#include "actors/volumes/volume_repository.hpp"
#include "policies/volumes/volume_backup.hpp"

/// What the operations on volume backups read: the volumes, their backups and the key.
namespace troupe::actors::backup {

using policies::cluster::local_claim;

task<api::object_table> list_table(apiserver::client client, apiserver::resource_path type, std::string ns);
/// An empty namespace means all.
task<policies::cluster::volume_selection> find_local_claims(apiserver::client client, std::string ns);

/// Returns the "namespace" and the "name" of a request. Empty parts mean all.
[[nodiscard]] api::object_key requested_claims(const api::json::object& request);
[[nodiscard]] destinations destinations_of(const volume_operation& operation);
/// Volumes are backed up to the bucket if there is one, and otherwise to the directory.
task<volume_destination> open_volume_destination(const volume_operation& operation, destination_use use);
/// Another host's directory, or a former destination, may have newer volume backups.
task<> warn_of_other_backups(const volume_operation& operation, const backup_list& index,
                             std::vector<api::object_key> claims, operation_report& report);
[[nodiscard]] api::json::object describe_backup(const backup_entry& backup, const object_store& store);

/// Returns the key from which the repositories' passwords are derived, or an empty string.
task<std::string> read_backup_key(const volume_operation& operation);
task<std::string> create_backup_key(const volume_operation& operation);
/// Describes a volume to a node's backup agent.
[[nodiscard]] api::json::object job_volume(const api::object& volume);

/// Where restic runs for a repository.
struct job_placement {
  std::string node{}; ///< Empty if no suitable node is connected
  api::json::object volume{};
};
/// Chooses the PVC's node. Without the PVC, it chooses the node that took the backup. The only fallback is this
/// host, because no other node may read that data.
task<job_placement> place_jobs(const volume_operation& operation, const volume_destination& destination,
                               const std::vector<local_claim>& claims, const backup_entry& backup);

/// Maps each volume's handle to its size, to -1 if its data is missing, to null after `seconds`, or to an error.
task<api::json::object> measure_volumes(const volume_operation& operation, std::vector<local_claim> claims,
                                        int seconds);

/// Adds the same for the "handles" of `request` on one node to `sizes`.
task<> measure_on_node(const volume_operation& operation, std::string node, api::json::object request,
                       api::json::object& sizes);

} // namespace troupe::actors::backup
