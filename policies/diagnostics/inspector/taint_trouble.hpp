#pragma once
#include "policies/api/json.hpp"
#include <string>
#include <vector>

namespace troupe::policies::inspection {

/// Whether a pod waits for a node and its scheduler blames taints. It does not tell which: not everybody may know.
[[nodiscard]] bool waits_for_taints(const api::json::object& pod);

/// The node's taints that keep the pod away, as `kubectl taint` writes them: "key=value:NoSchedule".
[[nodiscard]] std::vector<std::string> taints_against(const api::json::object& pod, const api::json::object& node);

} // namespace troupe::policies::inspection
