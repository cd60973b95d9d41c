#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"

namespace troupe::actors::inspector {

/// `spec` is that of a SelfSubjectAccessReview. Returns nothing if no API server has responded.
task<std::optional<bool>> review_access(inspector_state& state, const apiserver::user& user, json::object spec);

/// Like `inspector_state::gather`, but withholds the outside text whose source `user` may not read. It needs no API
/// server for a member of system:masters, who must be able to inspect a broken cluster.
task<json::array> gather_for(inspector_state& state, apiserver::user user, inspection::inspector_query query,
                             std::string node, caf::timespan work_timeout);

/// Returns a `nodes_response` with what `gather_for` returns for all nodes.
task<json::object> query_all_nodes_for(inspector_state& state, const apiserver::user& user,
                                       inspection::inspector_query query);

} // namespace troupe::actors::inspector
