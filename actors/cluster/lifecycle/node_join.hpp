#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "policies/cluster/join/token.hpp"
#include <functional>

namespace troupe::actors::cluster {

struct join_options {
  std::string join{}; ///< The output of `troupe token create`
  component_set components = policies::cluster::worker_components;
  std::optional<std::uint16_t> link_port{}; ///< If unset, the usual port is preferred. 0 selects any free port.
  bool api_port_may_differ = false;         ///< Use another API port if that of the configuration is taken.
  std::chrono::seconds limit{30};           ///< For finding an API server that responds
  /// Called with the cause whenever all servers were unreachable or not ready. If set, its result decides whether the
  /// search continues, and `limit` applies only to other errors.
  std::function<bool(const std::string& cause)> keep_waiting{};
};

/// Makes the node from `prepare_node` a member, and saves its keys, its roster and finally cluster.json. After an
/// interruption, it joins again as the same node. The secret is sent only to a server that has a certificate of the
/// token's CA. Throws a `command_error`.
task<cluster_config> join_cluster(node_context context, cluster_config wanted, join_options options);

} // namespace troupe::actors::cluster
