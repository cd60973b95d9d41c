#pragma once
#include "policies/cluster/join/placement_fields.hpp"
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
/// component moves, and any other component must have only one source.
[[nodiscard]] error_or<move_plan> plan_move(component_set moved, const std::string& from, const std::string& to,
                                            const api::json::object& listing);

} // namespace troupe::policies::joining
