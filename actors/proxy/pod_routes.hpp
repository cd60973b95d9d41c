#pragma once
#include "actors/framework/supervisor/supervisor.hpp"
#include "actors/proxy/network/routes.hpp"

namespace troupe::actors::proxy {

/// Returns a child for a host without a kubelet. It keeps routes to the pods of other machines while this host's proxy
/// or ingress needs them and no other process of the machine writes them.
[[nodiscard]] supervisor::child_spec pod_routes_child(std::uint64_t node_id, const network::routes_config& routes,
                                                      const environment_ptr& env,
                                                      const directory::directory_actor& directory);

} // namespace troupe::actors::proxy
