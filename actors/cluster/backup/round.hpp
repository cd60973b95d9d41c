#pragma once
#include "actors/cluster/backup/settings.hpp"
#include "policies/cluster/backup_schedule.hpp"

namespace troupe::actors::backup {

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
