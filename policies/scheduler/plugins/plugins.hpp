#pragma once
#include "policies/scheduler/framework.hpp"

/// Each plugin is defined in the source file of its name. Volume binding and dynamic resources have their own headers.
namespace troupe::policies::scheduling {

namespace node_unschedulable {
/// Cordoned nodes take only pods that tolerate the taint node.kubernetes.io/unschedulable:NoSchedule.
[[nodiscard]] plugin make();
} // namespace node_unschedulable

namespace node_name {
/// A pod that names its node runs only there.
[[nodiscard]] plugin make();
} // namespace node_name

namespace taint_toleration {
/// Nodes with a NoSchedule or NoExecute taint take only pods that tolerate it; nodes with fewer PreferNoSchedule taints
/// that the pod does not tolerate are preferred.
[[nodiscard]] plugin make();
/// The number of PreferNoSchedule taints that the pod does not tolerate.
[[nodiscard]] std::int64_t disliked(const cycle& c, const node_info& node);
} // namespace taint_toleration

namespace node_affinity {
/// nodeSelector and required node affinity decide, preferred node affinity scores by the sum of the weights of the
/// terms that match.
[[nodiscard]] plugin make();
} // namespace node_affinity

namespace node_declared_features {
/// A pod runs only on nodes that support the features that it uses.
[[nodiscard]] plugin make();
} // namespace node_declared_features

namespace node_ports {
/// A host port can be taken once per address and protocol.
[[nodiscard]] plugin make();
} // namespace node_ports

namespace resources_fit {
/// Requests must fit what the node offers beside its pods; nodes with more left are preferred (strategy LeastAllocated
/// over cpu and memory, weight 1 each).
[[nodiscard]] plugin make();

/// One resource that is short, in the order pods, cpu, memory, ephemeral-storage, others by name.
struct shortage {
  std::string reason;        ///< "Insufficient cpu", "Too many pods"
  bool unresolvable = false; ///< the empty node would not do either
};
[[nodiscard]] std::vector<shortage> shortages(const pod_info& pod, const node_info& node,
                                              const dra::inventory* devices);
[[nodiscard]] bool fits(const pod_info& pod, const node_info& node, const dra::inventory* devices);
/// 0 to `score_max`.
[[nodiscard]] std::int64_t least_allocated(const pod_info& pod, const node_info& node);
} // namespace resources_fit

namespace volume_restrictions {
/// A claim with the access mode ReadWriteOncePod has one pod at a time.
[[nodiscard]] plugin make();
} // namespace volume_restrictions

namespace volume_limits {
/// A driver may say in the CSINode how many of its volumes fit the node.
[[nodiscard]] plugin make();
} // namespace volume_limits

namespace volume_zone {
/// A volume with labels of a zone or region is used in that one.
[[nodiscard]] plugin make();
} // namespace volume_zone

namespace topology_spread {
/// Pods spread evenly over zones, hosts or other domains (kube-scheduler, PodTopologySpread). Rules with DoNotSchedule
/// decide, those with ScheduleAnyway score. Replicas without any such rule are spread over hosts and zones where
/// nothing else speaks against it.
[[nodiscard]] plugin make();
} // namespace topology_spread

namespace pod_affinity {
/// Pods that want to be near others, or apart from them (kube-scheduler, InterPodAffinity). Required rules decide,
/// those of the pods that are there against the new one included; preferred ones score.
[[nodiscard]] plugin make();
} // namespace pod_affinity

namespace balanced_allocation {
/// Prefers nodes whose cpu and memory are used to a like degree.
[[nodiscard]] plugin make();

/// 0 to `score_max`: one minus the standard deviation of the used shares with the pod on the node.
[[nodiscard]] std::int64_t balance(const pod_info& pod, const node_info& node);
} // namespace balanced_allocation

namespace image_locality {
/// Prefers nodes that have the images of the pod, by size, scaled by how many nodes have them so that a pod does not
/// stick to the only node with its image.
[[nodiscard]] plugin make();

/// Score of `bytes` of images that are there for a pod of so many containers: 0 up to 23 MB, `score_max` from 1000 MB
/// per container.
[[nodiscard]] std::int64_t score_of(std::int64_t bytes, std::size_t containers) noexcept;
} // namespace image_locality

} // namespace troupe::policies::scheduling
