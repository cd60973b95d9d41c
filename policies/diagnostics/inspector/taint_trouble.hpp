#pragma once
#include "policies/api/views/core_v1.hpp"
#include <string>
#include <vector>

namespace troupe::policies::inspection {

/// Whether a pod waits for a node and its scheduler blames taints. It does not tell which: not everybody may know.
[[nodiscard]] bool waits_for_taints(corev1::pod pod);

/// The node's taints that keep the pod away, as `kubectl taint` writes them: "key=value:NoSchedule".
[[nodiscard]] std::vector<std::string> taints_against(corev1::pod pod, corev1::node node);

} // namespace troupe::policies::inspection
