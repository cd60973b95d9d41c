#pragma once
#include "policies/scheduler/algorithm.hpp"
#include "policies/scheduler/cluster.hpp"

namespace troupe::policies::scheduling {

/// What eviction of pods of lower priority can do for a pod that fits nowhere.
struct preemption_result {
  std::string node;             ///< where room is made; empty if it cannot help
  std::vector<pod_ptr> victims; ///< lowest priority last
  std::string message;          ///< for the diagnosis: "preemption: 0/3 nodes are available: …"; empty with a node
  /// The pod waits for earlier victims: its nomination stays.
  bool waiting = false;
};

/// The post-filter (kube-scheduler DefaultPreemption): of the nodes where evicting pods of lower priority helps, the
/// one whose victims matter least: by the number of those for which a disruption budget has no room, by the highest
/// priority among them, then by the sum of priorities, then by their number, then by the latest start of those of the
/// highest priority. On a node, pods for which a budget has no room go only if the others do not make enough room.
[[nodiscard]] preemption_result preempt(const algorithm& how, const pod_info& pod, const cluster& all,
                                        const diagnosis& why, std::mt19937_64& chance);

/// Whether the kubelet has deferred the pod's latest resize, and the pod may preempt others.
[[nodiscard]] bool may_preempt_for_resize(const pod_info& pod);

/// Returns the pods of lower priority that must be deleted from the pod's node for its resize. The result is empty if
/// the node forbids that, if it would not be enough, or if terminating pods will free enough.
[[nodiscard]] std::vector<pod_ptr> resize_victims(const pod_info& pod, const cluster& all);

} // namespace troupe::policies::scheduling
