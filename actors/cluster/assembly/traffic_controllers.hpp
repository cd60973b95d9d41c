#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"

namespace troupe::actors::cluster {

/// Returns the controller manager's children for DNS, Ingresses, Gateways and load balancers. Those of a disabled
/// component only remove what it has written.
[[nodiscard]] std::vector<supervisor::child_spec> traffic_controllers(const cluster_config& config,
                                                                      const environment_ptr& env,
                                                                      const directory::directory_actor& directory);

} // namespace troupe::actors::cluster
