#include "policies/api/pod.hpp"

namespace troupe::api {

bool is_terminal(corev1::pod pod) noexcept {
  const auto phase = pod.status().phase();
  return phase == "Succeeded" || phase == "Failed";
}

bool is_active(corev1::pod pod) noexcept { return !pod.deleting() && !is_terminal(pod); }
bool is_pod_ready(corev1::pod pod) noexcept { return is_condition_true(pod.status().conditions(), "Ready"); }
bool is_node_ready(corev1::node node) noexcept { return is_condition_true(node.status().conditions(), "Ready"); }
bool is_sidecar(corev1::container init_container) noexcept { return init_container.restart_policy() == "Always"; }

std::vector<corev1::container> init_and_regular_containers(corev1::pod_spec spec) {
  std::vector<corev1::container> containers;
  for (const auto list : {spec.init_containers(), spec.containers()})
    containers.insert(containers.end(), list.begin(), list.end());
  return containers;
}

std::vector<corev1::container> all_containers(corev1::pod_spec spec) {
  auto containers = init_and_regular_containers(spec);
  // An EphemeralContainer has every field of a Container.
  for (const auto ephemeral : spec.ephemeral_containers())
    containers.emplace_back(ephemeral.document());
  return containers;
}

} // namespace troupe::api
