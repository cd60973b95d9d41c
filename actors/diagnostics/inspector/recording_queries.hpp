#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"
#include "policies/diagnostics/inspector/recording.hpp"

namespace troupe::actors::inspector {

/// Lists this node's saved recordings.
task<query_result<inspection::recording_list>> report_recordings(inspector_state& state);
/// Returns a saved recording, or the live one.
task<query_result<inspection::recording_report>> report_recording(inspector_state& state,
                                                                  inspection::recording_query query);
/// Describes an actor, and its stall if it has one.
task<query_result<inspection::actor_details>> describe_with_stall(inspector_state& state, std::uint64_t id);

} // namespace troupe::actors::inspector
