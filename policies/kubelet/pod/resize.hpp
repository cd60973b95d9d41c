#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include <string>
#include <vector>

namespace troupe::policies::node {

/// Running containers whose cpu or memory differs from what their pod asks for.
struct resize_plan {
  std::vector<std::string> adapt;   ///< they get it while they run
  std::vector<std::string> restart; ///< their resizePolicy wants a new start
  bool pod = false;                 ///< The pod-level resources or the limits of the pod's cgroup differ.
  [[nodiscard]] bool empty() const noexcept { return adapt.empty() && restart.empty() && !pod; }
};
[[nodiscard]] resize_plan plan_resize(corev1::pod pod, const pod_record& record);

} // namespace troupe::policies::node
