#pragma once
#include "actors/framework/metrics/instruments.hpp"
#include "actors/volumes/interface/volume_operation.hpp"
#include "policies/framework/events/component_conditions.hpp"

namespace troupe::actors::backup {

inline constexpr metrics::family last_success_metric{
    "troupe_backup_last_success_timestamp_seconds", "gauge",
    "When the newest usable backup of each target was taken, or 0. For volumes, this is the oldest such time."};
inline constexpr metrics::family same_disk_metric{
    "troupe_backup_on_same_disk", "gauge",
    "1 if the backups of the cluster, or of a selected volume, are on the same disk as the data, or in memory."};

/// The part of the backup schedule's state that backs up volumes. It starts no actor if that is not in use.
struct volume_schedule {
  /// Runs until the actor stops. `changed` is called after `failure` has been set.
  task<> run(std::function<void()> changed);

  volume_operation context{};                  ///< The owner sets all members except for the status.
  policies::node::component_failure failure{}; ///< For the Node's condition and Events
  std::string failure_details{};               ///< The message of `failure` for the health problem
  /// Cancels the running jobs, and returns an encoded `canceled_jobs`. `run` sets it.
  std::function<std::string()> cancel = [] { return std::string("{}"); };
};

} // namespace troupe::actors::backup
