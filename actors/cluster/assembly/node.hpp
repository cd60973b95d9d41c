#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/settings/component.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/runtime/hollow/hollow.hpp"
#include "policies/text/error.hpp"
#include <functional>
#include <memory>
#include <vector>

namespace troupe::actors::cluster {

struct node_parts {
  environment_ptr env;
  directory::directory_actor directory;
  std::shared_ptr<events::recorder_actor> recorder; ///< filled before nodes start
  runtime::pod_listener hollow_pods = nullptr;      ///< of simulated nodes
  kubelet::volume_names hollow_volumes = nullptr;   ///< the same; null: nobody keeps count
};

/// The children for this machine's node, and for the simulated ones.
[[nodiscard]] std::vector<supervisor::child_spec> nodes(const cluster_config& config, const node_parts& parts);

/// Returns the children for those of the proxy, DNS, ingress and load balancer that this host runs, and children
/// that clean up after the others.
[[nodiscard]] child_list traffic_children(const cluster_config& config, const environment_ptr& env,
                                          const directory::directory_actor& directory);

/// Fails if the node cannot run containers.
[[nodiscard]] error_or<> check_node(const cluster_config& config);

} // namespace troupe::actors::cluster
