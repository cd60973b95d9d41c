#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/backup/schedule.hpp"

namespace troupe::actors::cluster {

/// Returns the settings without the cluster's identity. If there is a schedule, it throws a `command_error` for flags
/// that do not fit together, or name a file that cannot be used.
[[nodiscard]] backup::schedule_config backup_settings_of(const cluster_config& config);

} // namespace troupe::actors::cluster
