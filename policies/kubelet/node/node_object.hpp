#pragma once
#include "policies/api/object.hpp"
#include "policies/api/time.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/framework/kubelet_port.hpp"
#include "policies/kubelet/node/node_memory.hpp"
#include "policies/runtime/interface/handler.hpp"
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace troupe::policies::node {

/// How much of a resource there is: what device plugins offer.
struct device_amount {
  std::int64_t capacity = 0, allocatable = 0;
};
using device_amounts = std::map<std::string, device_amount>; ///< by the name of the resource

/// What a kubelet tells about its node.
struct node_facts {
  std::string name;
  std::map<std::string, std::string> labels; ///< beside the standard ones
  std::vector<std::string> taints;           ///< "key=value:Effect", at registration only
  std::vector<std::string> addresses;        ///< InternalIP, one a family
  std::int64_t milli_cpu = 0, memory_bytes = 0, storage_bytes = 0, pods_max = 110;
  std::int64_t reserved_milli_cpu = 0, reserved_memory_bytes = 0, reserved_storage_bytes = 0; ///< not for pods
  std::int64_t eviction_memory_bytes = 0, eviction_storage_bytes = 0; ///< Hard thresholds are not allocatable either.
  std::map<std::int64_t, std::int64_t> huge_pages;                    ///< bytes in them by the size of one
  device_amounts devices;
  std::vector<oci::runtime_handler> handlers;
  bool groups_policy = false; ///< the runtime knows supplementalGroupsPolicy
  std::int64_t swap_bytes = 0;
  bool limited_swap = false; ///< pods may use it
  std::string arch = "amd64", kernel, os_image, machine_id, system_uuid, boot_id, runtime, version;
  std::uint16_t port = default_kubelet_port; ///< of the kubelet's endpoint
  std::string pod_cidr;                      ///< empty: given by others or none
  std::optional<std::string> external_ip;    ///< Reported as ExternalIP. An empty string removes that.
  bool in_user_namespace = false;
};

/// What the limits of its containers depend on.
[[nodiscard]] node_memory memory_of(const node_facts& facts);

/// A problem of the node: it is not ready while there is one.
struct node_health {
  std::string problem; ///< "container runtime is down"; empty: ready
  bool memory_pressure = false, disk_pressure = false, pid_pressure = false;
  /// Why pods do not reach all that they should: "FirewallClosed", and which command helps. Empty: they do. The node
  /// stays ready, since most pods need less.
  std::string network_reason, network_message;
};

struct node_image {
  std::vector<std::string> names;
  std::uint64_t size_bytes = 0;
};

/// The Node to register, with its first status.
[[nodiscard]] api::json::object node_object(const node_facts& facts, const node_health& health, api::time_point now);
/// The status that the kubelet reports. Transition times stay where a condition's status did not change against
/// `present`. At most 50 images, the largest first.
[[nodiscard]] api::json::object node_status(const node_facts& facts, const node_health& health,
                                            std::vector<node_image> images, const api::json::object& present,
                                            api::time_point now);
/// Whether a status must be written: it differs beside its heartbeat times, or the last report is `report_every` old.
[[nodiscard]] bool node_status_due(const api::json::object& before, const api::json::object& after,
                                   api::time_point reported, api::time_point now, api::duration report_every);
/// Labels that a registered node lacks or has with another value; a merge patch of metadata.labels.
[[nodiscard]] api::json::object node_label_changes(const node_facts& facts, const api::object& node);

/// The node's Lease in kube-node-lease (coordination.k8s.io/v1); `uid` is the node's, empty if not known.
[[nodiscard]] api::json::object lease_object(std::string_view node, std::string_view uid, std::int64_t seconds,
                                             api::time_point now);

/// Returns `status.addresses` for the kubelet's strategic merge patch, or nothing if `stored` already has those in
/// `own`. It replaces the list, because a merge by type cannot express two InternalIPs. Addresses of other types stay,
/// and so do ExternalIPs unless `owns_external_ip` is set.
[[nodiscard]] std::optional<api::json::array> addresses_patch(corev1::node_status stored, corev1::node_status own,
                                                              bool owns_external_ip);

/// Administrators advertise an extended resource by adding it to a Node's `status.capacity`. Returns the merge patch
/// for `status.allocatable` that follows such entries in `stored`. It leaves out the resources in `own`, which is the
/// status that the kubelet reports.
[[nodiscard]] api::json::object extended_resource_changes(const api::json::object& stored,
                                                          const api::json::object& own);

} // namespace troupe::policies::node
