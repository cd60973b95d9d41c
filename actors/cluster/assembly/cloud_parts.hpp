#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"

namespace troupe::actors::cluster {

/// Unlike `config.disables`, this ignores the flag of a node that is not part of the control plane.
[[nodiscard]] inline bool disables_for_cluster(const cluster_config& config, component c) {
  return config.control_plane ? config.disables(c) : config.disabled_in_cluster.has(c);
}

/// The cloud controller and its provider, to run where the other controllers do; none without a provider.
[[nodiscard]] std::vector<supervisor::child_spec> cloud_controllers(const cluster_config& config,
                                                                    const environment_ptr& env,
                                                                    const directory::directory_actor& directory);

/// Answers on the network of a node that runs containers for addresses of load balancers.
[[nodiscard]] supervisor::child_spec address_speaker(const cluster_config& config,
                                                     const directory::directory_actor& directory);

/// With which a node registers: where there is a cloud, it waits to be initialized.
[[nodiscard]] std::vector<std::string> cloud_taints(const cluster_config& config);

} // namespace troupe::actors::cluster
