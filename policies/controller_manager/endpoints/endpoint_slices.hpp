#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include <map>
#include <string>
#include <vector>

namespace troupe::policies::controllers {

/// Endpoints in one slice at most.
inline constexpr std::size_t slice_endpoints_max = 100;

struct endpoint_slices_view {
  const api::object_table& services;
  const api::object_table& pods;
  const api::object_table& slices;
  const api::object_table& nodes;
};

/// Keeps the discovery.k8s.io/v1 EndpointSlices of a service in step with its pods: one group of slices for each
/// address family and each set of port numbers. An endpoint stays in its slice; free places are filled first, empty
/// slices go.
[[nodiscard]] plan plan_endpoint_slices(const endpoint_slices_view& view, const api::object_key& key,
                                        api::time_point now);

/// Returns the label topology.kubernetes.io/zone. `node` may be null.
[[nodiscard]] std::string_view zone_of_node(const api::object* node);

/// Whether an annotation enables Topology Aware Routing, which takes precedence over `spec.trafficDistribution`.
[[nodiscard]] bool has_automatic_topology(const api::object& service);

/// Whether the change of a Node can change the hints of Topology Aware Routing. Either pointer may be null.
[[nodiscard]] bool changes_zone_capacity(const api::object* before, const api::object* after);

/// Adds the hints that the Service requests to its endpoints of one address family. Fails if Topology Aware Routing
/// is requested but cannot be used.
[[nodiscard]] error_or<> set_topology_hints(const api::object& service, std::vector<api::json::object*> endpoints,
                                            const api::object_table& nodes);

} // namespace troupe::policies::controllers
