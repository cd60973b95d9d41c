#pragma once
#include "policies/cluster/join/placement_change.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <string>

namespace troupe::policies::joining {

struct move_plan {
  std::map<std::string, component_set> sources{}; ///< What to remove from each host
  /// Describes the replicas that are lost because the target already has a component. Empty if none are.
  std::string reduction{};
  /// The reduction affects an elected component, and the command has not named the hosts that lose it.
  bool needs_consent = false;
};

/// Plans `troupe component move` from the response to `GET components`. Without `from`, the leader of an elected
/// component moves, and any other component must have only one source. An unfinished move to `to` is resumed.
[[nodiscard]] error_or<move_plan> plan_move(component_set moved, const std::string& from, const std::string& to,
                                            const api::json::object& listing);

/// Records the moves whose target has the components, but whose source has not lost them yet.
inline constexpr std::string_view component_moves_key = "/troupe/component-moves";

/// Returns the value of that key after `change`, or an empty string for no moves. `nodes` are from before the change.
[[nodiscard]] std::string record_moves(std::string_view stored, const placement_change& change,
                                       const std::vector<cluster::node_record>& nodes);
/// Returns the `moves` of the response to `GET components`.
[[nodiscard]] api::json::array unfinished_moves(std::string_view stored,
                                                const std::vector<cluster::node_record>& nodes);

} // namespace troupe::policies::joining
