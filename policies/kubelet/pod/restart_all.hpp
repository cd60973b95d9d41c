#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/pod_record.hpp"

/// Restart of a whole pod in place: a container has ended with a code for which its `restartPolicyRules` say
/// RestartAllContainers. Sandbox and volumes stay; all but ephemeral containers begin anew, init containers first.
namespace troupe::policies::node {

/// Whether a container of the pod has such a rule: its status then tells of restarts.
[[nodiscard]] bool could_restart_all(corev1::pod pod);

/// Whether a container has ended in such a way, and not been answered yet.
[[nodiscard]] bool calls_for_restart_of_all(corev1::pod pod, const pod_record& record);

/// Once nothing of the pod runs any more: all that had begun counts as never started, and runs again at once.
void begin_anew(corev1::pod pod, pod_record& record);

/// Of the first of a container's `restartPolicyRules` that fits an exit code; empty if none does.
[[nodiscard]] std::string_view action_for(corev1::container container, std::int64_t exit_code);

} // namespace troupe::policies::node
