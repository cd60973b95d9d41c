#pragma once
#include "policies/api/views/core_v1.hpp"

namespace troupe::policies::volumes {

/// Returns the pod's volume that uses the PVC, by name or as an ephemeral volume. The view is null if there is none.
[[nodiscard]] inline corev1::volume volume_for_claim(corev1::pod pod, std::string_view ns, std::string_view name) {
  if (name.empty() || ns != pod.ns()) return {};
  return pod.spec().volumes().find_if([&](corev1::volume each) {
    return each.ephemeral() ? std::string(pod.name()).append("-").append(each.name()) == name
                            : each.persistent_volume_claim().claim_name() == name;
  });
}

} // namespace troupe::policies::volumes
