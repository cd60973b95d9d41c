#pragma once
#include "actors/backup/interface/settings.hpp"
#include "policies/backup/interface/backup_records.hpp"
#include "policies/backup/interface/backup_schedule.hpp"

// All calls block, and throw a `std::runtime_error` if the destination fails.
namespace troupe::actors::backup {

using policies::cluster::backup_entry;
using policies::cluster::backup_list;

/// The cluster backups of all hosts and lineages in one destination.
class cluster_backups {
public:
  cluster_backups(archive& place, std::string cluster_id) : place_(place), cluster_id_(std::move(cluster_id)) {}

  /// Unless it is empty, `node` selects one host's backups.
  [[nodiscard]] backup_list list(std::string_view node = {}) const;
  /// Reads the whole file, and sets the backup's health. A download that fails throws, and changes nothing.
  void verify(backup_entry& backup, api::time_point now) const;
  /// Saves that result in the destination.
  void record(const backup_entry& backup) const;
  /// Deletes the saved result, so that the backup is listed as unverified.
  void forget_verification(const backup_entry& backup) const;
  void remove(const backup_entry& backup) const;

private:
  /// Encoded verifications, by backup ID
  using verification_records = std::map<std::string, std::string>;

  [[nodiscard]] std::string record_folder() const;
  [[nodiscard]] std::string record_file(const backup_entry& backup) const;
  [[nodiscard]] std::string summary_file(const backup_entry& backup) const;
  /// Returns the records of the series that `member` belongs to. `listed` is the listing of the record folder.
  [[nodiscard]] verification_records records_of(const backup_entry& member, const net::s3::object_sizes& listed) const;
  /// `record` is the backup's new record, or empty if it was deleted.
  void update_summary(const backup_entry& backup, std::string record) const;

  archive& place_;
  std::string cluster_id_;
};

/// The cluster backups that this host has taken in this lineage, in one destination.
class backup_series {
public:
  backup_series(archive& place, const schedule_config& config, std::string lineage);

  [[nodiscard]] const backup_list& history() const { return history_; }
  /// Marks the backups whose damage only the store knows, and tries to record that in the destination.
  void add_damage(const policies::cluster::unrecorded_damage& damage, api::time_point now);
  /// Verifies one backup if that is due, and deletes expired and partial ones. This frees space for the next backup.
  void maintain(api::time_point now);
  /// Names the next backup.
  [[nodiscard]] backup_entry next(api::time_point taken) const;
  /// Records a backup that was just written, and deletes expired ones.
  void add(backup_entry backup, api::time_point now);
  /// Maintains the series in `bucket`, and copies the newest local backup if it is missing. `is_new` means that it was
  /// just taken.
  void upload(remote_archive& bucket, const backup_series& local, bool is_new, api::time_point now);

private:
  void expire(api::time_point now);

  archive& place_;
  const schedule_config& config_;
  std::string lineage_;
  cluster_backups all_;
  backup_list history_;
};

struct round_request {
  bool list_only = false; ///< Only finds the newest local backup
  std::shared_ptr<const std::atomic<bool>> canceled;
  std::function<void(policies::cluster::backup_result)> done; ///< Called on the round's thread
  policies::cluster::backup_result last{}; ///< Its times stay valid for a place that cannot be listed.
  bool forced = false;                     ///< Takes a backup even if none is due
};

/// Starts a blocking actor that takes a backup if one is due, uploads the newest backup if the bucket lacks it, and
/// verifies and deletes older backups. It keeps no state, so the next round completes one that was interrupted.
[[nodiscard]] caf::actor spawn_round(caf::local_actor& parent, const environment_ptr& env,
                                     const directory::directory_actor& directory, schedule_config config,
                                     round_request request);

} // namespace troupe::actors::backup
