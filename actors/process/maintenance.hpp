#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/lifecycle/node_keys.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"

namespace troupe::actors::cluster {

using maintenance_maker =
    std::function<std::vector<supervisor::child_spec>(const environment_ptr&, const directory::directory_actor&)>;

/// Prepares the actors of an API server host that serve and schedule backups and apply manifests. Throws a
/// `command_error` if their settings are invalid, so call it before the actor system starts.
/// Other hosts only report unused manifests. The result can be null.
[[nodiscard]] maintenance_maker prepare_maintenance(const cluster_config& config,
                                                    const std::shared_ptr<const node_keys>& keys);

} // namespace troupe::actors::cluster
