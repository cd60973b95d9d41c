#pragma once
#include "actors/diagnostics/inspector/inspector.hpp"
#include "policies/diagnostics/why/failure_rules.hpp"

namespace troupe::actors::inspector {

/// Collects and explains the failed lookups, denied requests and dropped connections of the pods whose logs the user
/// may read. An empty `ns` or `name` selects all.
task<policies::inspection::node_response> observe_pods(inspector_state& state, const apiserver::user& user,
                                                       const std::string& ns, const std::string& name);
task<> serve_pod_failures(inspector_state& state, apiserver::http_exchange_ptr x, apiserver::user user);

/// Handles the query that `observe_pods` sends to each node.
[[nodiscard]] policies::pod_failures::failure_report report_pod_failures(caf::local_actor& self,
                                                                         const inspection::pod_failures_query& query);

} // namespace troupe::actors::inspector
