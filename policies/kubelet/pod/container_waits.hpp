#pragma once
#include "policies/kubelet/pod/pod_record.hpp"
#include <compare>
#include <set>

namespace troupe::policies::node {

/// A running container that keeps its pod from becoming ready.
struct container_wait_reason {
  std::string container, run_id;
  std::string_view step; ///< One of `inspection::pod_steps`

  auto operator<=>(const container_wait_reason&) const = default;
};

[[nodiscard]] std::set<container_wait_reason> container_waits(corev1::pod pod, const pod_record& record);

} // namespace troupe::policies::node
