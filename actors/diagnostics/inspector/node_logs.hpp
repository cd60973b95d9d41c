#pragma once
#include "policies/api/json.hpp"

namespace troupe::actors::inspector {

class inspector_state;

/// Also keeps the lines of the default logger in memory. Call it once, before another thread logs.
void retain_process_log();

/// Serves `GET inspect/logs` on one node.
[[nodiscard]] api::json::object report_logs(inspector_state& state, const api::json::object& parameters);

} // namespace troupe::actors::inspector
