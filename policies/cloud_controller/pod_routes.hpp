#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/cloud_controller/protocol.hpp"

/// Routes of a cloud's network that lead to the pods of each node.
namespace troupe::policies::cloud {

/// The request `createRoute` for a node; nothing while it has no pods' range or has not been initialized.
[[nodiscard]] std::optional<json::object> route_of(corev1::node node);

struct route_step {
  std::string_view operation; ///< empty: the route is there
  json::object request;
  std::string node; ///< that the route leads to; empty for one that goes
};
/// From the routes that the provider lists to those that the nodes need; removals first, as a range may have passed
/// from one node to another. Routes to places outside the cluster's range of pods are not touched.
[[nodiscard]] std::vector<route_step> plan_routes(const api::object_table& nodes, const json::array& listed,
                                                  std::string_view cluster_cidr);

/// A strategic merge patch of the node's condition NetworkUnavailable; nothing if it says so already.
[[nodiscard]] std::optional<json::object> network_patch(corev1::node node, bool routed, api::time_point now);

} // namespace troupe::policies::cloud
