#pragma once
#include "policies/api/conditions.hpp"
#include "policies/api/views/core_v1.hpp"
#include <vector>

// Questions about pods and nodes that several components ask.
namespace troupe::api {

/// Whether the phase is Succeeded or Failed.
[[nodiscard]] bool is_terminal(corev1::pod pod) noexcept;
/// Whether the pod is neither terminal nor being deleted.
[[nodiscard]] bool is_active(corev1::pod pod) noexcept;
[[nodiscard]] bool is_pod_ready(corev1::pod pod) noexcept;
[[nodiscard]] bool is_node_ready(corev1::node node) noexcept;

/// Whether an init container keeps running beside the pod's containers.
[[nodiscard]] bool is_sidecar(corev1::container init_container) noexcept;

/// Returns the init containers, then the containers.
[[nodiscard]] std::vector<corev1::container> init_and_regular_containers(corev1::pod_spec spec);
/// Returns the init containers, then the containers, then the ephemeral containers.
[[nodiscard]] std::vector<corev1::container> all_containers(corev1::pod_spec spec);

} // namespace troupe::api
