#pragma once
#include "actors/volumes/interface/volume_operation.hpp"

// The operations of `troupe backup`, `troupe volume` and the schedule. docs/reference/formats/volume-backups.md has the
// requests of the commands.
namespace troupe::actors::backup {

task<api::json::object> create_backups(volume_operation& operation, api::json::object request);
task<api::json::object> list_backups(volume_operation& operation, api::json::object request);
task<api::json::object> report_protection(volume_operation& operation, api::json::object request);
task<api::json::object> verify_backups(volume_operation& operation, api::json::object request);
task<api::json::object> accept_destinations(volume_operation& operation, api::json::object request);
task<api::json::object> retire_lineage(volume_operation& operation, api::json::object request);

task<api::json::object> list_volumes(volume_operation& operation, api::json::object request);
task<api::json::object> back_up_volumes(volume_operation& operation, api::json::object request);
task<api::json::object> restore_volumes(volume_operation& operation, api::json::object request);
/// Checks that the directory of each local volume exists. It reads neither the files nor the backups.
task<api::json::object> check_volumes(volume_operation& operation, api::json::object request);
/// Runs `troupe volume move`. The request has "to", either "from" or "namespace" and "claim", and optionally "force",
/// "disableEviction" and "timeoutSeconds". The result's "items" has one entry for each volume, with an "error" if its
/// move did not finish. The operation only copies and decides; the volume controller does the rest, also after a crash.
task<api::json::object> move_volumes(volume_operation& operation, api::json::object request);

/// Prepares the key, and returns the "nodes" on which a backup or a verification is due. It sends no request to them.
/// It also returns the Unix time of the "oldestBackup" among the selected volumes' newest, and the "quietSeconds" until
/// more work is due.
task<api::json::object> plan_volume_backups(volume_operation& operation, api::json::object request);
/// Does the work that is due on one "node".
task<api::json::object> back_up_node_volumes(volume_operation& operation, api::json::object request);

} // namespace troupe::actors::backup
