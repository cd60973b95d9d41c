#pragma once
#include "actors/cluster/backup/object_store.hpp"
#include "actors/cluster/backup/volume_operation.hpp"
#include "policies/cluster/volume_backup.hpp"

/// What the operations on volume backups read: the volumes, their backups and the key.
namespace troupe::actors::backup {

using policies::cluster::local_claim;
using policies::cluster::volume_backup;

task<api::object_table> list_table(apiserver::client client, apiserver::resource_path type, std::string ns);
/// An empty namespace means all.
task<policies::cluster::volume_selection> find_local_claims(apiserver::client client, std::string ns);

/// Returns the backups of a PVC name, of a namespace if the name is empty, or else all of them. The oldest is first.
/// Other files in the index add to `warnings`.
[[nodiscard]] std::vector<volume_backup> read_backup_index(object_store& store, const api::object_key& claim,
                                                           api::json::array* warnings = nullptr);
[[nodiscard]] api::json::object describe_backup(const volume_backup& backup, const object_store& store);

/// Returns the key from which the repositories' passwords are derived.
task<std::string> load_backup_key(const volume_operation& operation, bool may_create);
/// Describes a volume and the repository of `backup` to a node's backup agent.
[[nodiscard]] api::json::object job_volume(const api::object& volume, const volume_backup& backup,
                                           std::string_view key);

/// Maps each volume's handle to its size, to -1 if its data is missing, to null after `seconds`, or to an error.
task<api::json::object> measure_volumes(const volume_operation& operation, std::vector<local_claim> claims,
                                        int seconds);

// The operations. docs/reference/formats/volume-backups.md has their requests.
task<api::json::object> list_volumes(volume_operation& operation, api::json::object request);
task<api::json::object> back_up_volumes(volume_operation& operation, api::json::object request);
/// Prepares the key, and returns the "nodes" that have a volume whose backup is due. It sends no request to them.
task<api::json::object> plan_volume_backups(volume_operation& operation, api::json::object request);
/// Backs up the due volumes of one "node".
task<api::json::object> back_up_node_volumes(volume_operation& operation, api::json::object request);
task<api::json::object> restore_volumes(volume_operation& operation, api::json::object request);
/// Checks that the directory of each local volume exists. It reads neither the files nor the backups.
task<api::json::object> check_volumes(volume_operation& operation, api::json::object request);

} // namespace troupe::actors::backup
