#pragma once
#include "actors/cluster/assembly/host.hpp"
#include "actors/framework/supervisor/supervisor.hpp"

namespace troupe::actors::cluster {

/// Returns one election for each of the controller manager, the cloud controller and the scheduler that the host runs.
[[nodiscard]] std::vector<supervisor::child_spec> elected_components(const cluster_config& config,
                                                                     const host_parts& parts);

} // namespace troupe::actors::cluster
