#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "tools/troupe/pki.hpp"

namespace troupe::tools {

using maintenance_maker = std::function<std::vector<actors::supervisor::child_spec>(
    const actors::environment_ptr&, const actors::directory::directory_actor&)>;

/// Prepares the actors of an API server host that serve and schedule backups and apply manifests. Throws a
/// `command_error` if their settings are invalid, so call it before the actor system starts.
[[nodiscard]] maintenance_maker prepare_maintenance(const actors::cluster::cluster_config& config, const pki& keys);

} // namespace troupe::tools
