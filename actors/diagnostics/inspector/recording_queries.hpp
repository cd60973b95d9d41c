#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"

namespace troupe::actors::inspector {

/// Lists this node's saved recordings.
task<json::object> report_recordings(inspector_state& state, const json::object& parameters);
/// Returns the saved recording `id`, or the live one.
task<json::object> report_recording(inspector_state& state, const json::object& parameters);
/// Describes an actor, and its stall if it has one.
task<json::object> describe_with_stall(inspector_state& state, std::uint64_t id);

} // namespace troupe::actors::inspector
