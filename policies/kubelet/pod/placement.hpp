#pragma once
#include "policies/kubelet/node/node_object.hpp"
#include "policies/kubelet/pod/admission.hpp"
#include <span>

/// The scheduler's checks that the kubelet repeats, because any client can bind a pod to any node.
namespace troupe::policies::node {

/// A resource of which the node has too little for a pod.
struct resource_shortage {
  std::string name;
  std::int64_t requested = 0, used = 0, capacity = 0;
};

/// The pods that hold resources and ports of a node.
struct node_occupants {
  std::vector<api::object_ptr> staying;
  std::vector<api::object_ptr> terminating;
};

struct placement_decision {
  std::optional<refusal> obstacle{};      ///< Empty if the pod can start now.
  bool waits = false;                     ///< The obstacle ends when the terminating pods and `victims` have stopped.
  std::vector<api::object_ptr> victims{}; ///< The pods to preempt for a critical pod.
};

/// Checks the pod count, requests, affinity, node name, host ports and NoExecute taints, in Kubernetes' order.
/// The resources in `devices` are left to their device plugins.
[[nodiscard]] placement_decision check_placement(const api::object_ptr& pod, const api::object_ptr& node,
                                                 const node_occupants& others, const device_amounts& devices = {});

/// Returns how much of a resource, such as "cpu" or "pods", a pod holds. A pending resize does not count.
[[nodiscard]] std::int64_t held_amount(const api::object_ptr& pod, std::string_view resource);

} // namespace troupe::policies::node
