#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"
#include "policies/diagnostics/inspector/flows.hpp"

namespace troupe::actors::inspector {

/// Returns what the actors of this node have recently received, and the measurements of its links.
[[nodiscard]] inspection::flow_report report_flows(const local_actors& local);

} // namespace troupe::actors::inspector
