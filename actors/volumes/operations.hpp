#pragma once
#include "actors/volumes/interface/volume_operation.hpp"
#include "policies/volumes/commands.hpp"
#include "policies/volumes/volume_schedule.hpp"

// The operations of `troupe backup`, `troupe volume` and the schedule.
namespace troupe::actors::backup {

using policies::cluster::command_report;

task<command_report> create_backups(volume_operation& operation, policies::cluster::backup_request request);
task<command_report> list_backups(volume_operation& operation, policies::cluster::list_request request);
task<command_report> report_protection(volume_operation& operation, policies::cluster::empty_request);
task<command_report> verify_backups(volume_operation& operation, policies::cluster::verify_request request);
task<command_report> accept_destinations(volume_operation& operation, policies::cluster::empty_request);
task<command_report> retire_lineage(volume_operation& operation, policies::cluster::retire_request request);

task<command_report> list_volumes(volume_operation& operation, policies::cluster::list_request request);
task<command_report> back_up_volumes(volume_operation& operation, policies::cluster::backup_request request);
task<command_report> restore_volumes(volume_operation& operation, policies::cluster::restore_request request);
/// Checks that the directory of each local volume exists. It reads neither the files nor the backups.
task<std::vector<policies::cluster::directory_item>> check_volumes(volume_operation& operation,
                                                                   policies::cluster::empty_request);
/// Copies and decides. The volume controller does the rest, also after a crash.
task<std::vector<policies::cluster::move_item>> move_volumes(volume_operation& operation,
                                                             policies::cluster::move_request request);

/// Prepares the key, and finds the work that is due. It sends no request to a node.
task<policies::cluster::volume_backup_plan> plan_volume_backups(volume_operation& operation);
/// Whether the backups of a selected volume would not survive the loss of its disk.
[[nodiscard]] bool has_volume_on_backup_disk(const schedule_config& settings,
                                             const std::vector<policies::cluster::local_claim>& claims);
/// Does the work that is still due. `result` gets the group first, so that it is known if the operation is canceled.
task<> run_scheduled_job(volume_operation& operation, policies::cluster::scheduled_job job,
                         policies::cluster::scheduled_job_result& result);

/// Runs one part of a command, and adds its error to the report. `subject` starts the message unless it is empty.
task<> attempt_step(command_report& report, std::string subject, task<> step);

} // namespace troupe::actors::backup
