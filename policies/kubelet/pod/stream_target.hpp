#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/text/error.hpp"
#include <string>

namespace troupe::policies::node {

// These fail with `invalid_argument` (400), `not_found` (404) or `unavailable` (500).

/// The container that a session names, or the only one of the pod. The API server asks the same before it connects.
[[nodiscard]] error_or<std::string> choose_container(corev1::pod pod, std::string_view named);

/// The run to execute in or attach to.
[[nodiscard]] error_or<container_run> run_for_exec(corev1::pod pod, const pod_record& record,
                                                   std::string_view container);
/// The run whose log is wanted: the newest that started, or with `previous` the one before it.
[[nodiscard]] error_or<container_run> run_for_logs(corev1::pod pod, const pod_record& record,
                                                   std::string_view container, bool previous);

} // namespace troupe::policies::node
