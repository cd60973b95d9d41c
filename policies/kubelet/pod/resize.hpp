#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/admission.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include <span>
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

// Whether a node can give running pods more.

/// Why the pod does not get what it asks for by now: "Infeasible" if the node is too small, "Deferred" while the others
/// have the rest. Nothing for a pod that asks for no more than it has.
[[nodiscard]] std::optional<refusal> no_room_to_grow(const api::object_ptr& pod, const api::object_ptr& node,
                                                     std::span<const api::object_ptr> others);

/// The pod with the resources that its containers run with, by its status; those of a record go before.
[[nodiscard]] api::object_ptr with_given_resources(const api::object_ptr& pod, const pod_record* record = nullptr);

/// "Pod resize Deferred: {…}": what the event says.
[[nodiscard]] std::string resize_pending_text(corev1::pod pod, const refusal& why);

} // namespace troupe::policies::node
