#pragma once
#include "policies/diagnostics/inspector/node_logs.hpp"

namespace troupe::actors::inspector {

class inspector_state;

/// Also keeps the lines of the default logger in memory. Call it once, before another thread logs.
void retain_process_log();

/// Serves `GET inspect/logs` on one node.
[[nodiscard]] policies::inspection::query_result<policies::inspection::log_report>
report_logs(inspector_state& state, const policies::inspection::logs_query& parameters);

} // namespace troupe::actors::inspector
