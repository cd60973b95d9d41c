#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include <cstdint>
#include <vector>

namespace troupe::actors::cluster {

/// Returns the TCP ports on which this process listens. 0 stands for none.
[[nodiscard]] std::vector<std::uint16_t> own_tcp_ports(const cluster_config& c);

/// Returns the children for those of the proxy, DNS, ingress and load balancer that this host runs, and children
/// that clean up after the others.
[[nodiscard]] std::vector<supervisor::child_spec> traffic_children(const cluster_config& c, const environment_ptr& env,
                                                                   const directory::directory_actor& directory);

} // namespace troupe::actors::cluster
