#pragma once
#include "actors/runtime/interface/living.hpp"
#include "policies/api/json.hpp"
#include <string>
#include <utility>
#include <vector>

namespace troupe::tools::chaos::live {

/// What is wrong between pods that the cluster has and containers that run, in sentences: one that should run and does
/// not, one that nobody wants. `instances` are those of the nodes, by name.
[[nodiscard]] std::vector<std::string>
containers_off(const std::vector<api::json::object>& pods,
               const std::vector<actors::runtime::living_container>& running,
               const std::vector<std::pair<std::string, std::string>>& instances);

} // namespace troupe::tools::chaos::live
