#pragma once
#include "policies/scheduler/diagnosis.hpp"

namespace troupe::policies::scheduling {

/// Nodes that reach the devices of the pod's ResourceClaims, or have free ones for them.
namespace dynamic_resources {
[[nodiscard]] plugin make();
}

/// A claim of a pod that goes to a node.
struct device_choice {
  api::object_ptr claim;
  std::optional<api::json::object> allocation; ///< nothing: it has one
};

/// For a node that the plugin has let pass; nothing if it would not any more.
[[nodiscard]] std::optional<std::vector<device_choice>> choose_devices(const pod_info& pod, const cluster& all,
                                                                       const node_info& node);
/// Why the claims, as they are observed, do not let the pod be bound to the node; empty if they do.
[[nodiscard]] std::string devices_missing(const pod_info& pod, const cluster& all, const node_info& node);
/// Claims that nobody else uses and whose allocation keeps the pod from a node: without it the pod may fit.
[[nodiscard]] std::vector<api::object_ptr> claims_to_deallocate(const pod_info& pod, const cluster& all,
                                                                const diagnosis& why);

} // namespace troupe::policies::scheduling
