#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/directory/interface.hpp"
#include <caf/actor_system.hpp>
#include <string>
#include <vector>

namespace troupe::tools {

struct node_readiness {
  std::string problem;                 ///< why the node cannot run pods; empty if it can
  bool is_starting = false;            ///< the problem is a normal step of every start
  std::vector<std::string> warnings{}; ///< node conditions that report a fault although the node is Ready
};

/// Checks the container runtime, the kubelet and the Node object. A node without the worker role is always ready.
/// Blocks for a moment.
[[nodiscard]] node_readiness check_node_readiness(caf::actor_system& system,
                                                  const actors::directory::directory_actor& directory,
                                                  const actors::cluster::cluster_config& config);

} // namespace troupe::tools
