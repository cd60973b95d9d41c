#pragma once
#include "policies/backup/interface/backup_records.hpp"
#include "policies/backup/interface/backup_schedule.hpp"
#include "policies/volumes/volume_backup.hpp"

/// What the scheduled backups of volumes do next, and what they report.
namespace troupe::policies::cluster {

struct volume_backup_plan {
  std::vector<std::string> nodes{}; ///< On which a backup or a verification is due
  std::vector<std::string> errors{};
  std::optional<api::time_point> oldest_backup{}; ///< Among the newest verified backups of the selected volumes
  api::duration quiet_period{};                   ///< Until more work is due
  bool is_on_same_disk = false; ///< The backups of a selected volume would not survive the loss of its disk.
};

struct pending_maintenance {
  std::string node{};
  api::duration remaining{};
};

struct volume_backup_facts {
  volume_selection selection{};
  std::map<std::string, backup_list, std::less<>> histories{}; ///< Of this lineage, by the UID of the PVC
  std::vector<pending_maintenance> maintenance{};              ///< For each repository that a node can reach
  std::vector<std::string> errors{};                           ///< Of the repositories that could not be listed
  api::duration interval{};
  api::duration listing_period = bucket_listing_period;
  unrecorded_damage damage{};
};
[[nodiscard]] volume_backup_plan plan_backups(const volume_backup_facts& facts, api::time_point now);

/// The operations of the schedule that are running or have failed.
struct volume_schedule_activity {
  std::optional<api::duration> planning_for{};
  std::map<std::string, api::duration> running_for{}; ///< By node
  std::vector<std::string> errors{};
};
/// Names the overdue nodes and the first error, so that a stuck node does not hide the failure of another.
[[nodiscard]] node::component_failure schedule_failure(const volume_schedule_activity& activity,
                                                       api::duration interval);

} // namespace troupe::policies::cluster
