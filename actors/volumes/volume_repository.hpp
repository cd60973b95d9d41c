#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/volumes/volume_destination.hpp"
#include "policies/volumes/repository_state.hpp"

// This code needs no actor, so the model test runs it. All calls block, and throw
// a `std::runtime_error`.
namespace troupe::actors::backup {

using policies::cluster::job_results;
using policies::cluster::job_target;
using policies::cluster::job_volume;
using policies::cluster::scrub_scope;
using policies::cluster::volume_job;
using policies::cluster::volume_job_kind;

/// Runs restic. While it exists, no other operation changes the repositories of its jobs.
class repository_jobs {
public:
  virtual ~repository_jobs() = default;
  /// Throws `unreadable_backup` if restic rejects a repository, except in a check or a drill.
  virtual task<job_results> run(volume_job job) = 0;
  /// Must be called regularly during long work between jobs.
  virtual task<> keep_alive(std::string progress) = 0;
};

/// The restic repository of one PVC in one lineage. It never changes that of another lineage.
class volume_repository {
public:
  /// `owner` has the PVC and the lineage. `target` is the volume of its jobs.
  volume_repository(const volume_destination& destination, backup_entry owner, job_target target = {});

  [[nodiscard]] const backup_list& backups() const { return state_.backups; }
  [[nodiscard]] bool is_partly_checked() const { return state_.check.is_partial; }
  /// Returns the time until `maintain` has work. Retention applies only while the PVC exists.
  [[nodiscard]] api::duration time_to_maintenance(bool has_claim) const;
  task<> maintain(repository_jobs& jobs, bool has_claim);
  /// Checks the structure, reads data, and records the result.
  task<> verify(repository_jobs& jobs, scrub_scope scope);
  /// Repeats the drills that have failed, because the cause may be gone.
  task<> repeat_failed_drills(repository_jobs& jobs);
  /// Restores a backup into a temporary directory, and records the outcome. Returns the error, or nothing if the
  /// node's release has no drills.
  task<std::optional<std::string>> drill(repository_jobs& jobs, backup_entry backup);
  /// Restores a backup into the target, and records the outcome. Throws `unreadable_backup` if restic fails.
  task<job_results> restore(repository_jobs& jobs, backup_entry backup, bool overwrites);
  /// Why the outcome of a drill or a restore could not be recorded, or an empty string
  [[nodiscard]] const std::string& recording_error() const { return recording_error_; }
  /// Returns the volume of a restore or a drill.
  [[nodiscard]] job_volume restore_job(const backup_entry& backup) const;

  // The steps of `save_volumes_together`.
  task<job_volume> prepare_backup(repository_jobs& jobs);
  void commit_backup(api::time_point taken, const policies::cluster::saved_snapshot& snapshot,
                     const index_record& record);
  task<> discard_failed_backup(repository_jobs& jobs);

private:
  struct check_result {
    /// The release of the node may have no such job.
    enum class verdict : std::uint8_t { unsupported, passed, failed };
    verdict outcome = verdict::passed;
    std::string error{}; ///< From restic, if it has failed
  };

  void list_files();
  /// Returns nothing if the backup's file in the index is damaged. It reads that file unless the check knows it.
  std::optional<std::string> caveat_of(const backup_entry& backup);
  [[nodiscard]] job_volume job() const;
  task<> scrub(repository_jobs& jobs, scrub_scope scope);
  task<check_result> run_check(repository_jobs& jobs, backup_list visible) const;
  task<> find_problems(repository_jobs& jobs, bool has_new_corruption);
  task<> find_damage(repository_jobs& jobs, scrub_scope scope);
  /// Updates the check. It saves the check only if the destination is unavailable.
  task<> inspect(repository_jobs& jobs, scrub_scope scope);
  void save_check() const;
  /// Makes the backups unverified until a later scrub reads the file.
  void record_unreadable(const destination_unavailable& error);
  /// Looks for the cause. The backup stays damaged even if there is none.
  task<> record_failed_restore(repository_jobs& jobs, std::string id);
  task<> record_successful_restore(repository_jobs& jobs, std::string id);
  /// Sets `recording_error_` instead of throwing, so that the caller gets the outcome of the restore itself.
  task<> try_to_record(task<> step);
  task<> prune(repository_jobs& jobs);
  task<> collect_garbage(repository_jobs& jobs);

  const volume_destination& destination_;
  backup_entry owner_;
  job_target target_;
  std::shared_ptr<object_store> folder_;
  policies::cluster::repository_state state_;
  std::string recording_error_;
  bool was_full_ = false; ///< The destination has rejected a backup.
};

/// One volume of a backup, and afterwards its outcome.
struct volume_to_save {
  volume_repository repository;
  index_record record; ///< From `describe_claim`
  policies::cluster::saved_snapshot snapshot{};
  std::string error{}; ///< Set if the backup was saved, but its verification or the retention failed
};
/// Backs up volumes at one instant, verifies the backups, and deletes expired ones.
task<> save_volumes_together(repository_jobs& jobs, const volume_destination& destination,
                             std::vector<volume_to_save>& group);

} // namespace troupe::actors::backup
