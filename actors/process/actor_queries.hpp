#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/link/messages.hpp"
#include "actors/framework/directory/interface.hpp"
#include <caf/actor_system.hpp>
#include <functional>
#include <string>
#include <vector>

/// Blocking calls from the main thread to the actors of this process.
namespace troupe::actors::cluster {

struct node_readiness {
  std::string problem;                 ///< why the node cannot run pods; empty if it can
  bool is_starting = false;            ///< the problem is a normal step of every start
  std::vector<std::string> warnings{}; ///< node conditions that report a fault although the node is Ready
  std::string pending{};               ///< a controller's step that the user's next command may depend on
};

/// Checks the local store member and, on a worker, the container runtime, the kubelet and the Node object.
/// Blocks for a moment.
[[nodiscard]] node_readiness check_node_readiness(caf::actor_system& system,
                                                  const directory::directory_actor& directory,
                                                  const cluster_config& config);

/// Describes the other nodes that this node waits for before it can be ready. Blocks for a moment.
[[nodiscard]] std::string awaited_by(caf::actor_system& system, const directory::directory_actor& directory,
                                     const link::links_actor& links, const cluster_config& config);

/// Transfers the leadership of every shard that this process leads, so that no write waits for an election.
void hand_over(caf::actor_system& system, const directory::directory_actor& directory, std::uint64_t node);

/// Waits until all actors of this process have exited. If some hang, logs them, calls `on_timeout` if it is set, and
/// exits the process with status 1.
void await_actor_exits(caf::actor_system& system, const std::function<void()>& on_timeout);

} // namespace troupe::actors::cluster
