#pragma once
#include "policies/diagnostics/inspector/table.hpp"
#include <map>

/// The default output of `troupe inspect tree`.
namespace troupe::policies::inspection {

/// The groups in the order of the output. The last one has the actors that all components share.
inline constexpr std::string_view actor_groups[] = {
    "store", "apiserver", "scheduler", "controller-manager", "cloud-controller", "metrics", "dns", "kubelet",
    "proxy", "ingress",   "shared"};

/// Returns a table of each node's actors, grouped by component. Many siblings of one kind share a row with the sum of
/// their statistics, except for those that are paused or have restarted. If `only` names a group, the table has just
/// that group, and a row for each actor.
[[nodiscard]] cells component_tree(std::vector<actor_row> rows, std::string_view only = {});

/// Returns the group of each actor by its ID.
[[nodiscard]] std::map<std::uint64_t, std::string_view> components_by_actor(const node_sample& node);

} // namespace troupe::policies::inspection
