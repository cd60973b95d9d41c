#pragma once
#include "policies/cluster/join/placement_change.hpp"

namespace troupe::policies::joining {

/// Returns the consequences of an accepted change that the administrator may not expect. `listing` is the result of
/// `describe_placement` before the change.
[[nodiscard]] std::vector<std::string> placement_warnings(const placement_change& change,
                                                          const api::json::object& listing);

} // namespace troupe::policies::joining
