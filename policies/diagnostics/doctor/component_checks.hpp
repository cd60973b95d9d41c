#pragma once
#include "policies/api/json.hpp"
#include "policies/diagnostics/doctor/finding.hpp"

namespace troupe::policies::doctor {

/// Checks that each member runs its assigned components, and has a Node if it has the kubelet. `placement` is the
/// response of /troupe/v1/components.
[[nodiscard]] findings check_components(const api::json::object& placement, const api::json::array& nodes);

} // namespace troupe::policies::doctor
