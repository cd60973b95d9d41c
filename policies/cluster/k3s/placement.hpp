#pragma once
#include "policies/api/cli/view.hpp"
#include "policies/api/object_table.hpp"

/// An import does not copy Nodes, so the names and labels that its objects select may be missing.
namespace troupe::policies::k3s {

/// Returns the spec of a pod or of a workload's template. It is empty for other objects.
[[nodiscard]] kubectl::view workload_pod_spec(kubectl::view object);
/// Returns what a workload or a PersistentVolume requires of a node, as fields of a pod spec, or null.
[[nodiscard]] api::json::value node_requirements(kubectl::view object);
[[nodiscard]] bool has_matching_node(const api::json::value& requirements, const api::object_table& nodes);

} // namespace troupe::policies::k3s
