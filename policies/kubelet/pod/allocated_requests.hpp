#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/pod_record.hpp"

namespace troupe::policies::node {

/// The total requests of a pod's containers and its overhead, as a ResourceList. A container whose resize is pending
/// counts with the requests that it runs with.
[[nodiscard]] api::json::object allocated_requests(corev1::pod pod, const pod_record& record);

} // namespace troupe::policies::node
