#pragma once
#include "actors/cluster/assembly/host.hpp"
#include "actors/framework/controller/controller.hpp"
#include "actors/framework/supervisor/supervisor.hpp"

namespace troupe::actors::cluster {

/// Returns a child that runs the controller that `make` describes.
[[nodiscard]] supervisor::child_spec controller_child(const environment_ptr& env,
                                                      const directory::directory_actor& directory,
                                                      std::function<controller::binding()> make);

/// Returns one election for each of the controller manager, the cloud controller and the scheduler that the host runs.
[[nodiscard]] std::vector<supervisor::child_spec> elected_components(const cluster_config& config,
                                                                     const host_parts& parts);

} // namespace troupe::actors::cluster
