#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"

namespace troupe::actors::inspector {

/// Returns this node's report for `policies::inspection::join_flows`.
[[nodiscard]] json::object report_flows(inspector_state& state, const json::object& parameters);

} // namespace troupe::actors::inspector
