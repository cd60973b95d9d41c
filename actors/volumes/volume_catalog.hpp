#pragma once
#include "actors/backup/interface/destination.hpp"
#include "actors/volumes/operations.hpp"
#include "actors/volumes/volume_repository.hpp"
#include "policies/volumes/volume_backup.hpp"

/// What the operations on volume backups read: the volumes, their backups and the key.
namespace troupe::actors::backup {

using policies::cluster::backup_item;
using policies::cluster::directory_sizes;
using policies::cluster::local_claim;

task<api::object_table> list_table(apiserver::client client, apiserver::resource_path type, std::string ns);
/// An empty namespace means all.
task<policies::cluster::volume_selection> find_local_claims(apiserver::client client, std::string ns);

[[nodiscard]] destinations destinations_of(const volume_operation& operation);
/// Volumes are backed up to the bucket if there is one, and otherwise to the directory.
task<volume_destination> open_volume_destination(const volume_operation& operation, destination_use use);
/// Another host's directory, or a former destination, may have newer volume backups.
task<> warn_of_other_backups(const volume_operation& operation, const backup_list& index,
                             std::vector<api::object_key> claims, command_report& report);
/// A restore has read the whole backup, so damage that only the store remembers was wrong or is repaired.
task<> forget_unrecorded_damage(const volume_operation& operation, const object_store& place, backup_entry restored);

/// Returns the key from which the repositories' passwords are derived, or an empty string.
task<std::string> read_backup_key(const volume_operation& operation);
task<std::string> create_backup_key(const volume_operation& operation);

/// Where restic runs for a repository.
struct job_placement {
  std::string node{}; ///< Empty if no suitable node is connected
  job_target target{};
};
/// Chooses the PVC's node. Without the PVC, it chooses the node that took the backup. The only fallback is this
/// host, because no other node may read that data.
task<job_placement> place_jobs(const volume_operation& operation, const volume_destination& destination,
                               const std::vector<local_claim>& claims, const backup_entry& backup);

/// Each node measures for at most `seconds`. A node that does not respond makes the state of its volumes unknown.
task<directory_sizes> measure_volumes(const volume_operation& operation, std::vector<local_claim> claims, int seconds);
/// Adds the same for one node to `sizes`.
task<> measure_on_node(const volume_operation& operation, std::string node, policies::cluster::measure_request request,
                       directory_sizes& sizes);

} // namespace troupe::actors::backup
