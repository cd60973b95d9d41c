#pragma once
#include "policies/api/object_table.hpp"
#include <string>
#include <vector>

namespace troupe::policies::controllers {

/// Returns the label topology.kubernetes.io/zone. `node` may be null.
[[nodiscard]] std::string_view zone_of_node(const api::object* node);

/// Whether an annotation enables Topology Aware Routing, which takes precedence over `spec.trafficDistribution`.
[[nodiscard]] bool has_automatic_topology(const api::object& service);

/// Whether the change of a Node can change the hints of Topology Aware Routing. Either pointer may be null.
[[nodiscard]] bool changes_zone_capacity(const api::object* before, const api::object* after);

/// Adds the hints that the Service requests to its endpoints of one address family. Returns the reason if Topology
/// Aware Routing is requested but cannot be used.
[[nodiscard]] std::string add_topology_hints(const api::object& service, std::vector<api::json::object*> endpoints,
                                             const api::object_table& nodes);

} // namespace troupe::policies::controllers
