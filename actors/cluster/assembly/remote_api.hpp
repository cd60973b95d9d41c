#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"

namespace troupe::actors::cluster {

/// Returns the children that stand in for the API server on a host without one: an informer for each type that the
/// host's components follow and, for the controller manager, a copy of the resource types.
[[nodiscard]] std::vector<supervisor::child_spec> remote_api(const cluster_config& config, const environment_ptr& env,
                                                             const directory::directory_actor& directory);

} // namespace troupe::actors::cluster
