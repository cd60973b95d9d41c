#pragma once
#include "actors/cluster/backup/archive.hpp"
#include "actors/cluster/backup/session.hpp"
#include "policies/cluster/backup_schedule.hpp"

namespace troupe::actors::backup {

struct schedule_config {
  std::string cluster_id, node_name;
  api::duration interval = std::chrono::hours(12);
  std::size_t retention = 5;
  session_config session{};
  std::shared_ptr<local_archive> local{};
  /// Connects to the bucket, and may block. Null if there is no bucket.
  std::function<outcome<std::unique_ptr<remote_archive>>(net::curl::session_limits)> open_remote{};
};

struct round_request {
  bool list_only = false; ///< Only finds the newest local backup
  std::shared_ptr<const std::atomic<bool>> canceled;
  std::function<void(policies::cluster::backup_result)> done; ///< Called on the round's thread
};

/// Starts a blocking actor that takes a backup if one is due, uploads the newest backup if the bucket lacks it, and
/// deletes expired backups. It keeps no state, so the next round completes one that was interrupted.
[[nodiscard]] caf::actor spawn_round(caf::local_actor& parent, const environment_ptr& env,
                                     const directory::directory_actor& directory, schedule_config config,
                                     round_request request);

} // namespace troupe::actors::backup
