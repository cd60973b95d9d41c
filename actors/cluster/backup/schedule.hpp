#pragma once
#include "actors/backup/interface/cluster_backups.hpp"

namespace troupe::actors::backup {

/// Starts the actor that runs this host's backup rounds. It reports them as metrics, as Events and as the node
/// condition `BackupDegraded`. Between rounds it has no thread.
[[nodiscard]] caf::actor spawn_schedule(caf::local_actor& parent, const environment_ptr& env,
                                        const directory::directory_actor& directory, schedule_config config);

} // namespace troupe::actors::backup
