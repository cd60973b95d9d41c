#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"
#include "policies/diagnostics/inspector/load_report.hpp"

namespace troupe::actors::inspector {

/// Returns this node's API clients, slow steps of pods, throttled containers and pressure.
task<query_result<inspection::load_report>> report_load(inspector_state& state);

} // namespace troupe::actors::inspector
