#pragma once
#include "policies/api/object.hpp"
#include "policies/api/status.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <optional>
#include <string>
#include <vector>

/// Decides which changes of placement a cluster accepts (`/troupe/v1/components`).
namespace troupe::policies::joining {

struct placement_change {
  std::string node;
  component_set add{}, remove{};
  std::map<std::string, component_set> sources{}; ///< For a move: what the client will remove from each host next
  bool operator==(const placement_change&) const = default;
};
[[nodiscard]] std::string encode(const placement_change& change);
[[nodiscard]] error_or<placement_change> decode_placement_change(std::string_view text);

/// What a reachable host says about itself. An older release reports nothing, which is generation 0.
struct host_report {
  std::uint64_t generation = 0;
  component_set running{};
};

struct placement_view {
  std::vector<cluster::node_record> nodes;
  std::map<std::uint64_t, host_report> reports{}; ///< By node ID. An unreachable host has none.
  std::vector<api::object_ptr> pods{};            ///< Of the node to change, if its kubelet is to be removed
};

/// Returns the node's record after the change. It is unchanged if there is nothing to do. The view needs the reports of
/// that node and of the control-plane nodes.
[[nodiscard]] api::result<cluster::node_record> plan_change(const placement_change& change, const placement_view& view);

/// Fails if a node that runs an older release could not work with a host that has these components. All control-plane
/// nodes matter, because they would drop the placement. Workers matter if `affects_workers` is set.
[[nodiscard]] api::result<void> check_upgraded(const std::vector<cluster::node_record>& nodes, bool affects_workers);

/// Fails if replacing a node's record with `changed` leaves the cluster without a component that it needs.
[[nodiscard]] api::result<void> check_needs(const std::vector<cluster::node_record>& nodes,
                                            const cluster::node_record& changed);

/// Returns the response to `GET components`. `leaders` maps component names to the holders of their Leases.
[[nodiscard]] api::json::object describe_placement(const placement_view& view, const api::json::object& leaders);

/// Returns the consequences of an accepted change that the administrator may not expect. `listing` is the result of
/// `describe_placement` before the change.
[[nodiscard]] std::vector<std::string> placement_warnings(const placement_change& change,
                                                          const api::json::object& listing);

} // namespace troupe::policies::joining
