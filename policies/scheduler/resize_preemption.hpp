#pragma once
#include "policies/scheduler/cluster.hpp"

namespace troupe::policies::scheduling {

/// Whether the kubelet has deferred the pod's latest resize, and the pod may preempt others.
[[nodiscard]] bool may_preempt_for_resize(const pod_info& pod);

/// Returns the pods of lower priority that must be deleted from the pod's node for its resize. The result is empty if
/// the node forbids that, if it would not be enough, or if terminating pods will free enough.
[[nodiscard]] std::vector<pod_ptr> resize_victims(const pod_info& pod, const cluster& all);

} // namespace troupe::policies::scheduling
