#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"

namespace troupe::actors::cluster {

/// Returns a child for a host without a kubelet. It keeps routes to the pods of other machines while this host's proxy
/// or ingress needs them and no other process of the machine writes them.
[[nodiscard]] supervisor::child_spec pod_routes_child(const cluster_config& config, const environment_ptr& env,
                                                      const directory::directory_actor& directory);

} // namespace troupe::actors::cluster
