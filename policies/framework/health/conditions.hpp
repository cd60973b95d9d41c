#pragma once
#include "policies/api/views/meta_v1.hpp"
#include "policies/framework/health/problem.hpp"
#include <vector>

/// Decides which status conditions are bad, including those of software that Troupe does not know.
namespace troupe::policies::health {

/// Relies on the naming conventions that most controllers follow.
[[nodiscard]] bool reports_failure(metav1::condition condition);

/// On a Node, any condition that is True is bad, unless its type names a good state, such as Ready.
[[nodiscard]] bool reports_node_failure(metav1::condition condition);
[[nodiscard]] std::vector<metav1::condition> failing_node_conditions(const api::json::object& node);

/// Describes the failing conditions of a Node for its own kubelet, or returns an empty string. It omits the status
/// Unknown, which the kubelet is about to overwrite, and the first minute of Ready=False, which a start can take.
/// A component that sets a condition may have reported the same message among the `known` problems.
[[nodiscard]] std::string node_conditions_cause(const api::json::object& node, const std::vector<listed_problem>& known,
                                                api::time_point now);

} // namespace troupe::policies::health
