#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/volumes/volume_destination.hpp"
#include "policies/volumes/repository_check.hpp"

// This code needs no actor, so the model test runs it. All calls block, and throw
// a `std::runtime_error`.
namespace troupe::actors::backup {

using policies::cluster::scrub_scope;

/// Runs restic. While it exists, no other operation changes the repositories of its jobs.
class repository_jobs {
public:
  virtual ~repository_jobs() = default;
  /// Returns the results of a job. Each volume has the folder of its "repository", and the files that are "hidden" from
  /// restic's listings.
  virtual task<api::json::array> run(std::string kind, api::json::array volumes) = 0;
  /// Must be called regularly during long work between jobs.
  virtual task<> keep_alive(std::string progress) = 0;
};

/// The restic repository of one PVC in one lineage. It never changes that of another lineage.
class volume_repository {
public:
  /// `owner` has the PVC and the lineage. `volume` describes the PVC's volume to the jobs.
  volume_repository(const volume_destination& destination, backup_entry owner, api::json::object volume = {});

  [[nodiscard]] const backup_list& backups() const { return backups_; }
  [[nodiscard]] bool is_partly_checked() const { return check_.is_partial; }
  /// Returns the time until `maintain` has work. Retention applies only while the PVC exists.
  [[nodiscard]] api::duration time_to_maintenance(bool has_claim) const;
  task<> maintain(repository_jobs& jobs, bool has_claim);
  /// Checks the structure, reads data, and records the result.
  task<> verify(repository_jobs& jobs, scrub_scope scope);
  /// Looks for the cause. The backup stays damaged even if there is none.
  task<> record_failed_drill(repository_jobs& jobs, std::string id);
  /// Returns the volume of a "restore" or "drill" job.
  [[nodiscard]] api::json::object restore_job(const backup_entry& backup) const;

  // The steps of `save_volumes_together`.
  task<api::json::object> prepare_backup(repository_jobs& jobs);
  void commit_backup(api::time_point taken, const api::json::value& result, const api::json::object& claim);
  task<> discard_failed_backup(repository_jobs& jobs);

private:
  void list_files();
  [[nodiscard]] bool has_changed() const;
  [[nodiscard]] bool has_garbage() const;
  [[nodiscard]] api::json::object job() const;
  task<> scrub(repository_jobs& jobs, scrub_scope scope);
  /// Returns restic's error, or nothing if the node's release has no such job.
  task<std::optional<std::string>> run_check(repository_jobs& jobs, backup_list visible) const;
  task<> find_problems(repository_jobs& jobs, bool has_new_corruption);
  task<> inspect(repository_jobs& jobs, scrub_scope scope);
  void save_check() const;
  task<> prune(repository_jobs& jobs);
  task<> collect_garbage(repository_jobs& jobs);

  const volume_destination& destination_;
  backup_entry owner_;
  api::json::object volume_;
  std::shared_ptr<object_store> folder_;
  policies::cluster::repository_files files_;
  policies::cluster::repository_check check_;
  backup_list backups_;
};

/// One volume of a backup, and afterwards its outcome.
struct volume_to_save {
  volume_repository repository;
  api::json::object claim;    ///< From `describe_claim`
  api::json::object result{}; ///< That of the node
  std::string error{};        ///< Set if the backup was saved, but its verification or the retention failed
};
/// Backs up volumes at one instant, verifies the backups, and deletes expired ones.
task<> save_volumes_together(repository_jobs& jobs, const volume_destination& destination,
                             std::vector<volume_to_save>& group);

} // namespace troupe::actors::backup
