#pragma once
#include "actors/framework/settings/component.hpp"
#include "actors/kubelet/context.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"

namespace troupe::actors::kubelet {

/// What the kubelets of a process get from other components.
struct kubelet_parts {
  environment_ptr env;
  directory::directory_actor directory;
  std::shared_ptr<events::recorder_actor> recorder; ///< It is filled before the nodes start.
  volume_names hollow_volumes = nullptr;            ///< Records the volumes of simulated nodes. May be null.
  std::vector<std::string> taints{};                ///< Every node registers with these.
  /// If this is null, the host's own node is simulated.
  std::function<runtime::handles(caf::actor_system&)> spawn_runtime{};
  std::function<runtime::handles(caf::actor_system&, const std::string& node, const std::string& pod_cidr)>
      spawn_hollow{};
  /// Adds the features of the real runtime and of its cgroups, at each start of the kubelet.
  std::function<void(kubelet_config&)> describe_runtime{};
  std::vector<std::uint16_t> own_tcp_ports{}; ///< No pod may have one of these as a host port.
};

/// Returns the host's own node and the simulated ones.
[[nodiscard]] child_list make_children(const process_config& host, const kubelet_parts& parts);

/// The actors that a kubelet uses. Those that its node does not have are null.
struct node_helpers {
  runtime::handles runtime;
  prober_actor prober;
  disk_actor disk;
  directory_volumes_actor directories;
  volume_plugin_actor drivers;
  sources_actor sources;
  manifests_actor manifests;
  devices_actor devices;
  resource_claims_actor resource_claims;
};

/// Returns a supervisor for one node: the children in `make_helpers`, which fill `helpers`, and then the kubelet. When
/// a helper exits, it is restarted with all later children, and the new kubelet adopts the running pods.
[[nodiscard]] supervisor::child_spec node_of(const kubelet_parts& parts, const std::string& name,
                                             const std::shared_ptr<node_helpers>& helpers, child_list make_helpers,
                                             const std::function<kubelet_config()>& configure);

} // namespace troupe::actors::kubelet
