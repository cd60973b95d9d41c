#pragma once
#include "policies/diagnostics/inspector/table.hpp"
#include "policies/diagnostics/why/why.hpp"

/// What the nodes' samples show about the placement of components.
namespace troupe::policies::inspection {

/// Returns the elected components that are active on the node, because it holds their Lease.
[[nodiscard]] cluster::component_set leading_on(const node_sample& node);

/// The node's components for a table cell, such as "scheduler*,dns". A star marks those that the node leads.
[[nodiscard]] std::string components_text(const node_sample& node);

[[nodiscard]] api::json::object components_document(const node_sample& node);
[[nodiscard]] cells components_table(const std::vector<node_sample>& nodes);

/// Returns the component that must act next on the object, if that is the scheduler or a controller.
[[nodiscard]] std::optional<cluster::component> awaited_component(const api::json::object& object);

/// Explains why no node runs the component that the object waits for. Returns nothing if a node that responded has
/// it, or if the samples have no placement.
[[nodiscard]] std::optional<conclusion> outage_of(cluster::component awaited, const api::json::object& object,
                                                  const std::vector<node_sample>& nodes);

} // namespace troupe::policies::inspection
