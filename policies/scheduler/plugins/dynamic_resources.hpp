#pragma once
#include "policies/scheduler/algorithm.hpp"
#include "policies/text/error.hpp"

namespace troupe::policies::scheduling {

/// Nodes that reach the devices of the pod's ResourceClaims, or have free ones for them.
namespace dynamic_resources {
[[nodiscard]] plugin make();
}

/// A claim of a pod that goes to a node.
struct device_choice {
  api::object_ptr claim;
  std::optional<api::json::object> allocation; ///< nothing: it has one
  bool is_new = false;                         ///< The claim must be created first.
};

struct device_plan {
  std::vector<device_choice> claims;
  /// The value to write to the pod's `status.extendedResourceClaimStatus`. Null removes that of an earlier attempt.
  std::optional<api::json::value> extended_status;
};

/// Whether the pod has ResourceClaims or requests an extended resource that a DeviceClass provides.
[[nodiscard]] bool uses_devices(const pod_info& pod, const dra::inventory& all);
/// The claim that an attempt has created for the pod's extended resources, or null.
[[nodiscard]] api::object_ptr extended_claim_of(const pod_info& pod, const dra::inventory& all);
/// For a node that the plugin has let pass; nothing if it would not any more.
[[nodiscard]] std::optional<device_plan> choose_devices(const pod_info& pod, const cluster& all, const node_info& node);
/// Checks that the observed claims let the pod be bound to the node.
[[nodiscard]] error_or<> check_devices_reserved(const pod_info& pod, const cluster& all, const node_info& node);
/// The claims that an unschedulable pod should release, because it may fit after they are allocated again.
[[nodiscard]] std::vector<api::object_ptr> claims_to_deallocate(const pod_info& pod, const cluster& all,
                                                                const diagnosis& why);

} // namespace troupe::policies::scheduling
