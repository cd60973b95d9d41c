#pragma once
#include "actors/backup/interface/settings.hpp"
#include "policies/backup/interface/backup_records.hpp"

namespace troupe::actors::backup {

/// How long a transfer waits for a bucket that fails. restic 0.18 abandons a request after five minutes.
inline constexpr std::chrono::minutes bucket_retry_period{4};

/// `read` and `accept` report an outage within seconds. The other uses wait for `bucket_retry_period`.
enum class destination_use : std::uint8_t {
  unchecked, ///< Restores from it even if its marker is missing.
  read,      ///< Lists its backups.
  restore,   ///< Restores or verifies its backups.
  write,     ///< Initializes or adopts a destination that the cluster has not used before.
  accept,    ///< Also does that if its marker is missing.
};

class unknown_destination : public command_error {
public:
  using command_error::command_error;
};

/// The hidden folder of a destination that has its markers, and the results of verifying cluster backups.
[[nodiscard]] std::string metadata_folder(std::string_view cluster_id);

/// Returns the ID that the cluster must remember for the destination. Throws `unknown_destination` if the marker with
/// the `remembered` ID is missing, as it is while a file server is not mounted.
[[nodiscard]] std::string identify_destination(object_store& place, std::string_view cluster_id,
                                               const std::string& remembered, destination_use use,
                                               std::uint64_t random);
/// Keeps a bucket's lifecycle rule, which expires old backups, from deleting the markers.
void renew_markers(object_store& place, std::string_view cluster_id);

struct stored_last_backup {
  api::object_key claim{};
  policies::cluster::last_backup_record record{};
  std::int64_t revision{}; ///< Of its key
};

/// Opens a host's destinations. The store has their IDs, so a restored cluster knows them too. Its methods block, and
/// throw a `command_error`.
struct destinations {
  task<policies::cluster::backup_lineage> lineage() const;
  task<std::shared_ptr<archive>> open_directory(destination_use use) const;
  /// There must be a bucket.
  task<std::shared_ptr<remote_archive>> open_bucket(destination_use use) const;
  /// Opens the bucket if there is one, and otherwise the directory.
  task<std::shared_ptr<archive>> open_primary(destination_use use) const;
  /// Adds the error of each one that cannot be opened to `errors`.
  task<std::vector<std::shared_ptr<archive>>> open_all(destination_use use, std::vector<std::string>& errors) const;

  // A cloned or rolled-back host must not expire backups that another copy of it has taken. Each cluster backup
  // therefore leaves a revision of the store in the destination, which no other copy of the store has written.
  /// Returns the revision for `mark_writer`.
  task<std::int64_t> next_writer_revision() const;
  void mark_writer(object_store& place, std::string_view lineage_id, std::int64_t revision) const;
  /// Starts and returns a new lineage if another copy of this host has written to `place`. Otherwise returns `current`.
  task<policies::cluster::backup_lineage> leave_shared_lineage(object_store& place,
                                                               policies::cluster::backup_lineage current) const;

  /// Returns the other API server hosts that are not known to share the directory. It is empty if there is a bucket.
  task<std::vector<std::string>> separate_hosts() const;
  // The store keeps these records, because a new or failing destination cannot. An empty `claim` means the
  // cluster backups of this host.
  task<std::optional<policies::cluster::last_backup_record>> last_backup(api::object_key claim) const;
  task<> remember_last_backup(const object_store& place, const policies::cluster::backup_entry& backup,
                              bool needs_hook) const;
  /// Returns the records of all PVC names.
  task<std::vector<stored_last_backup>> last_backups() const;
  /// Keeps a record that has changed since it was read.
  task<> forget_last_backup(stored_last_backup stored) const;
  task<policies::cluster::restored_claims> restored_claims() const;
  task<> add_restored_claim(std::string uid) const;
  task<policies::cluster::unrecorded_damage> unrecorded_damage() const;
  task<> set_unrecorded_damage(const policies::cluster::unrecorded_damage& damage) const;

  actor_core& core;
  environment& env;
  directory::directory_actor host_directory;
  const schedule_config& config;
  std::shared_ptr<const std::atomic<bool>> canceled;
  std::function<void(std::string)> progress{}; ///< Reports why a request waits. It may be null.
};

} // namespace troupe::actors::backup
