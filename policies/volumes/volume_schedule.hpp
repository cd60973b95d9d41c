#pragma once
#include "policies/backup/interface/backup_records.hpp"
#include "policies/backup/interface/backup_schedule.hpp"
#include "policies/framework/outside_text.hpp"
#include "policies/volumes/volume_backup.hpp"
#include <set>

/// What the scheduled backups of volumes do next, and what they report.
namespace troupe::policies::cluster {

/// The work that is due for one PVC, which may have been deleted.
struct scheduled_job {
  api::object_key claim{};
  std::string uid{}, node{};
  bool needs_backup = false, needs_maintenance = false;
  bool is_node_connected = true;
};

struct volume_backup_plan {
  std::vector<scheduled_job> jobs{};
  std::vector<std::string> errors{};
  std::optional<api::time_point> oldest_backup{}; ///< Among the newest verified backups of the selected volumes
  api::duration quiet_period{};                   ///< Until more work is due
  bool is_on_same_disk = false; ///< The backups of a selected volume would not survive the loss of its disk.
};

struct pending_maintenance {
  api::object_key claim{};
  std::string uid{}, node{};
  api::duration remaining{};
};

struct volume_backup_facts {
  volume_selection selection{};
  std::map<std::string, backup_list, std::less<>> histories{}; ///< Of this lineage, by the UID of the PVC
  std::vector<pending_maintenance> maintenance{};              ///< For each repository that a node can reach
  std::vector<std::string> errors{};                           ///< Of the repositories that could not be listed
  std::set<std::string> disconnected_nodes{};
  api::duration interval{};
  api::duration listing_period = bucket_listing_period;
  unrecorded_damage damage{};
};
[[nodiscard]] volume_backup_plan plan_backups(const volume_backup_facts& facts, api::time_point now);

struct scheduled_job_result {
  std::vector<std::string> group{}; ///< The UIDs of the PVCs that the job tried to back up together
  std::vector<std::string> errors{};
  bool is_canceled = false;
};

struct failed_job {
  api::object_key claim;
  outside_text error; ///< It can quote a hook, the names of the volume's files, and the destination.
  std::optional<api::time_point> next_attempt;
};

/// The operations of the schedule that are running or have failed.
struct volume_schedule_activity {
  std::optional<api::duration> planning_for{};
  std::map<std::string, api::duration> running_for{}; ///< By node
  std::vector<failed_job> failed_jobs{};
  std::vector<std::string> errors{}; ///< Of the plan
};

/// Decides when each scheduled job starts, yields and is repeated. `now` is a reading of a steady clock.
class volume_backup_queue {
public:
  /// How long a running job delays the next one, so that short jobs run one after another.
  static constexpr std::chrono::seconds start_delay{5};
  /// How long a canceled job waits, unless the interval is shorter.
  static constexpr std::chrono::hours cancellation_delay{1};

  struct decision {
    std::optional<scheduled_job> start{};
    std::vector<std::string> yield{}; ///< The UIDs of the jobs to stop. Each still needs its `finish`.
    std::optional<api::duration> recheck_after{};
  };

  explicit volume_backup_queue(api::duration interval) : interval_(interval) {}

  /// Forgets the jobs that are no longer due, with their failures.
  void set_due(const std::vector<scheduled_job>& jobs, api::duration now);
  /// Call this again after each change, including a start.
  [[nodiscard]] decision decide(api::duration now, std::size_t running_max);
  /// `time` is the wall clock, for the message of a failure.
  void finish(const std::string& uid, const scheduled_job_result& result, api::duration now, api::time_point time);
  [[nodiscard]] volume_schedule_activity activity(api::duration now) const;

private:
  struct entry {
    scheduled_job job{};
    job_phase phase = job_phase::waiting;
    api::duration since{}; ///< The start of its run or its wait. It is in the future during a backoff.
    api::duration longest_run{};
    std::int64_t failures = 0;
    std::vector<std::string> errors{};
    api::time_point next_attempt{}; ///< For the messages of `errors`
  };

  api::duration interval_;
  std::map<std::string, entry> entries_; ///< By the UID of the PVC
};

/// Names the overdue nodes and the first error, so that a stuck node does not hide the failure of another.
[[nodiscard]] node::component_failure schedule_failure(const volume_schedule_activity& activity, api::duration interval,
                                                       const audience& readers);

} // namespace troupe::policies::cluster
