#pragma once
#include "actors/capacity/disk_monitor.hpp"
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/assembly/control_plane.hpp"
#include "actors/cluster/assembly/node.hpp"
#include "actors/cluster/link/links.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/kubelet/offline/offline_state.hpp"
#include <functional>
#include <vector>

namespace troupe::actors::capacity {
class capacity_probe;
}

namespace troupe::actors::cluster {

/// What a process is assembled from. `troupe` and the simulation differ only in these parts.
struct host_parts {
  node_parts node; ///< With the environment and the directory. `assemble` creates the recorder if it is null.
  reloadable<std::string> authority_pem{}; ///< The certificates of the cluster's CAs
  store::store_parts store{};              ///< Used only if the host runs the store
  api_server_parts api{};                  ///< Used only if the host runs the API server
  /// Returns the proxy, DNS and ingress for a configuration. It is called again whenever the placement changes.
  /// Children whose name is no longer listed are stopped, and then those with a new name are started. May be null.
  std::function<std::vector<supervisor::child_spec>(const cluster_config&)> traffic = nullptr;
  /// Called once the host is part of a working cluster.
  std::function<void()> ready = nullptr;
  /// Called when the process must restart to apply the placement in these node records. May be null.
  std::function<void(const node_list&)> restart = nullptr;
  /// Where a host without an API server saves its last known objects. A simulated host uses a `memory_state_disk`.
  kubelet::offline_parts offline{};
  /// If it is null, the host has a fixed memory budget and never runs short.
  std::shared_ptr<capacity::capacity_probe> machine_capacity{};
  capacity::disk_probe data_disk{}; ///< If it is null, the data directory is not monitored.
};

/// Returns the children of a process's main supervisor, in start order.
[[nodiscard]] std::vector<supervisor::child_spec> assemble(const cluster_config& config, host_parts parts);

/// Returns the settings of the process's links that depend on its components.
[[nodiscard]] link::links_config links_of(const cluster_config& config, const directory::directory_actor& directory,
                                          const memory_budget& budget);

/// Returns `config` with the placement in the node's own record, unless that is older, and with what the other
/// control-plane nodes have disabled.
[[nodiscard]] cluster_config with_placement(cluster_config config, const node_list& nodes);

} // namespace troupe::actors::cluster
