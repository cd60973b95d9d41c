#pragma once
#include "policies/diagnostics/why/checks.hpp"
#include "policies/diagnostics/why/failure_history.hpp"
#include "policies/diagnostics/why/notebook.hpp"

namespace troupe::policies::inspection {

inline constexpr std::string_view failures_path = "/troupe/v1/inspect/failures";

/// Returns a pod's entry in the response of `failures_path`. It omits failures whose cause is gone, and names only
/// objects that the notebook could read. Call it again with the notebook's gaps filled.
[[nodiscard]] api::json::object explain_failures(corev1::pod pod, const failure_history& history, notebook& notes,
                                                 api::time_point now);

/// Sets `pod.failures`. Unless `is_alone`, one query serves all pods of the namespace.
void read_failures(evidence& pod, notebook& notes, bool is_alone);
void add_failure_reasons(const evidence& pod, api::time_point now, std::vector<reason>& all);

/// Returns the "checked" and "notChecked" items of all pods in the evidence.
[[nodiscard]] std::set<std::string> failure_checks_of(const evidence& e);
/// A check counts as done only if it is done for every pod.
void add_failure_checks(check_scope& scope, const std::set<std::string>& checks);

/// For each pod with a denied API request, adds the mistakes in the RoleBindings that name its ServiceAccount.
void add_permission_reasons(std::vector<reason>& reasons, const evidence& e, notebook& notes, api::time_point now);

} // namespace troupe::policies::inspection
