#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include <optional>
#include <string>
#include <vector>

namespace troupe::policies::node {

/// What a pod needs next. Everything in one plan may be done at once.
struct pod_plan {
  struct start {
    std::string name;
    std::uint32_t attempt = 0;
    bool restart = false;    ///< after a failure: the crash back-off advances
    bool holds_next = false; ///< it has a postStart hook and starts for the first time in its sandbox
  };
  struct wait {
    std::string name, reason, message;
  };
  bool make_sandbox = false; ///< then nothing else is in the plan
  std::vector<start> starts;
  std::vector<wait> waits; ///< containers in back-off, with what their status says
  /// Of a pod whose work is done: its sidecars, in this order, one after another; of one that was evicted: all that
  /// runs, at once.
  std::vector<std::string> kills;
  std::vector<std::string> changed;    ///< run with another image than the pod has now: they end and run again
  bool restart_all = false;            ///< all of `kills` end at once, and once there are none the pod begins anew
  bool finished = false;               ///< nothing will run again: stop the sandbox once all is dead
  std::optional<api::time_point> wake; ///< when to plan again though nothing happened
};

/// Decides the next steps of a pod that is not being deleted (kuberuntime's computePodActions): the sandbox first, init
/// containers one after another, sidecars as soon as it is their turn, then the app containers, each after the hooks of
/// those before it; restarts by policy with a growing pause. `now` is the time of the clock of pauses.
[[nodiscard]] pod_plan plan_pod(corev1::pod pod, const pod_record& record, api::time_point now);

/// Whether a container that ended runs again, by the restart policy of the pod and the kind of the container.
[[nodiscard]] bool restarts(corev1::pod pod, const container_ref& container, const container_run& exited);

/// Whether nothing of the pod will run again: a failed init container under restartPolicy Never, or all app
/// containers ended for good, or the kubelet rejected the pod.
[[nodiscard]] bool is_finished(corev1::pod pod, const pod_record& record);

/// Whether the init containers are done and each sidecar was started.
[[nodiscard]] bool is_initialized(corev1::pod pod, const pod_record& record);

/// "back-off 10s restarting failed container=web pod=web_default(uid)"
[[nodiscard]] std::string crash_text(corev1::pod pod, std::string_view container, api::duration delay);

// Restart of a whole pod in place: a container has ended with a code for which its `restartPolicyRules` say
// RestartAllContainers. Sandbox and volumes stay; all but ephemeral containers begin anew, init containers first.

/// Whether a container of the pod has such a rule: its status then tells of restarts.
[[nodiscard]] bool could_restart_all(corev1::pod pod);

/// Whether a container has ended in such a way, and not been answered yet.
[[nodiscard]] bool calls_for_restart_of_all(corev1::pod pod, const pod_record& record);

/// Once nothing of the pod runs any more: all that had begun counts as never started, and runs again at once.
void begin_anew(corev1::pod pod, pod_record& record);

/// Of the first of a container's `restartPolicyRules` that fits an exit code; empty if none does.
[[nodiscard]] std::string_view action_for(corev1::container container, std::int64_t exit_code);

} // namespace troupe::policies::node
