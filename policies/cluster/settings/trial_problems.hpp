#pragma once
#include "policies/cluster/settings/catalog.hpp"
#include "policies/framework/health/problem.hpp"
#include <vector>

namespace troupe::policies::stored_settings {

/// Selects the health problems that the settings of the node may have caused. Returns one cause for each reason.
[[nodiscard]] value_map trial_problems(const std::vector<health::listed_problem>& all, const std::string& node_name);

} // namespace troupe::policies::stored_settings
