#pragma once
#include "policies/api/json.hpp"
#include <string_view>

namespace troupe::tracing {

/// The span of a workload's write. Its detail is "OBJECT@REVISION", a space, and the result of `workload_wait`.
inline constexpr const char* workload_written = "workload written";
inline constexpr std::string_view min_ready_wait = "waits for minReadySeconds";

/// `type` is a resource with its group, such as "deployments.apps".
[[nodiscard]] bool is_workload_type(std::string_view type);

/// Returns why the workload's controller has more work, or an empty string. Pods have their own milestones.
[[nodiscard]] std::string_view workload_wait(std::string_view type, const api::json::object& workload);

} // namespace troupe::tracing
