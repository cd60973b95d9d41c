#pragma once
#include "policies/framework/components.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include <any>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <typeindex>
#include <vector>

namespace troupe::actors::settings {

/// The values of all settings of a process, as one struct of each type. The type is the key, so that a table can bind
/// to an actor's own config struct, and no other component has to include or copy it.
class options {
public:
  /// Returns the struct's defaults if it has never been edited.
  template <class T> [[nodiscard]] const T& get() const {
    static const T defaults{};
    const auto found = structs_.find(typeid(T));
    return found == structs_.end() ? defaults : std::any_cast<const T&>(found->second);
  }

  /// The reference is valid until this object is assigned to or destroyed.
  template <class T> [[nodiscard]] T& edit() {
    auto& slot = structs_[typeid(T)];
    return slot.has_value() ? std::any_cast<T&>(slot) : slot.emplace<T>();
  }

private:
  std::map<std::type_index, std::any> structs_;
};

} // namespace troupe::actors::settings

namespace troupe::actors {

/// The part of a node's configuration that is chosen once or assigned by the cluster. cluster.json stores it.
struct saved_identity {
  using component = policies::cluster::component;
  using component_set = policies::cluster::component_set;

  std::uint64_t node_id = 1;             ///< The cluster never reuses an ID.
  bool founder = true;                   ///< The cluster was created or restored on this node.
  std::string cluster_id;                ///< A UUID, the same on all nodes
  bool control_plane = true;             ///< It has the store or the API server.
  bool worker = true;                    ///< It has the kubelet.
  std::optional<component_set> assigned; ///< If unset, the node has the components of its roles.
  std::uint64_t generation = 0;          ///< Of the node record's placement that `assigned` comes from
  component_set disabled;                ///< By this node's --disable flag
  component_set disabled_in_cluster;     ///< By the control-plane nodes, as last known
  std::string data_dir;
  std::string run_dir;  ///< For state that need not survive a reboot
  std::string instance; ///< Part of names in the kernel: at most 9 of [a-z0-9-]
  std::string node_name;
  std::uint16_t api_port = 6443, link_port = 6440; ///< 0 selects a free port.
  std::string pod_cidr = "10.244.0.0/24";          ///< Of this node, in the primary family
  std::string cluster_cidr = "10.244.0.0/16";      ///< This and `service_cidr` are dual-stack lists.
  std::string service_cidr = "10.96.0.0/16";
  std::string dns_address = "10.96.0.10";
  std::string domain = "cluster.local";
  std::string network = "auto";     ///< How pod traffic crosses nodes: "auto", "vxlan" or "wireguard"
  std::string node_subnet{};        ///< See `address_choice::subnet`.
  std::int64_t settings_serial = 0; ///< Of stored-settings.json, or 0 if the node has never had that file
  component_set flags_only; ///< These ran here before the release had stored settings, so they ignore others' flags.

  [[nodiscard]] component_set components() const {
    return assigned.value_or(policies::cluster::components_of_roles(control_plane, worker));
  }
  [[nodiscard]] bool disables(component c) const { return (disabled | disabled_in_cluster).has(c); }
  /// Unlike `disables`, this ignores the flag of a node that is not part of the control plane.
  [[nodiscard]] bool disables_for_cluster(component c) const {
    return control_plane ? disables(c) : disabled_in_cluster.has(c);
  }
  /// Returns the assigned components that are not disabled.
  [[nodiscard]] component_set running() const { return components() - disabled - disabled_in_cluster; }
  [[nodiscard]] bool runs(component c) const { return running().has(c); }
  [[nodiscard]] bool uses_wireguard() const { return network == "wireguard"; }
  [[nodiscard]] bool uses_ipv6() const { return policies::services::has_ipv6(cluster_cidr); }
  /// Returns a dual-stack list.
  [[nodiscard]] std::string pod_cidrs() const { return policies::network::node_cidrs(cluster_cidr, pod_cidr); }
  /// Assigns the components and updates the roles.
  void place(component_set components) {
    assigned = components;
    control_plane = components.has_any(policies::cluster::trusted_components);
    worker = components.has(component::kubelet);
  }
};

/// A node's identity, the settings of this start, and what the process determines while it starts. Paths are absolute.
struct process_config : saved_identity {
  settings::options options;
  std::string node_ip;           ///< By which others reach this node, in the primary family
  std::string secondary_node_ip; ///< In the other family of a dual-stack cluster; may be empty
  std::string version;           ///< Of the binary
  std::string link_address = "0.0.0.0";
  bool link_port_may_differ = false;             ///< No flag has set the port, and no other node knows it yet.
  std::uint16_t kubelet_port = 0, etcd_port = 0; ///< 0 if the port is not open
  std::string etcd_url;                          ///< Empty if the etcd API is not served
  bool cloud_has_lease = false;                  ///< Otherwise the cloud controller follows the controller manager.
  bool sync = true;                              ///< If false, the store stays in memory. This is for tests.
  bool minimal_controllers = false;              ///< For envtest: only those of kube-apiserver and those that delete

  /// Returns a dual-stack list.
  [[nodiscard]] std::string node_ips() const {
    return secondary_node_ip.empty() ? node_ip : node_ip + "," + secondary_node_ip;
  }
};

} // namespace troupe::actors
