#pragma once
#include <algorithm>
#include <string>
#include <vector>

namespace troupe::policies::flow_control {

/// Returns the number of operations in progress at which the API server rejects a user with these groups.
/// Nodes are the only clients whose number has no limit. They are rejected first, so that thousands of them cannot keep
/// the control plane from renewing its Leases.
[[nodiscard]] inline std::size_t in_progress_limit(const std::vector<std::string>& groups, std::size_t server_limit) {
  return std::ranges::find(groups, "system:nodes") == groups.end() ? server_limit : server_limit * 3 / 4;
}

} // namespace troupe::policies::flow_control
