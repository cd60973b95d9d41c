#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

struct taint_eviction_view {
  const api::object_table& pods;
  const api::object_table& nodes;
  /// Nobody is evicted before this time because a node is lost. Who has just begun to watch does not know yet whether
  /// the node is back.
  api::time_point settled{};
  bool waits = false; ///< the last plan for the pod was to delete it later
};

/// Deletes a pod (the key) whose node has a NoExecute taint that the pod does not tolerate, or no longer: the shortest
/// `tolerationSeconds` counts from the time when the latest of the taints was added. Event TaintManagerEviction, also
/// when a deletion that was to come does not.
[[nodiscard]] plan plan_taint_eviction(const taint_eviction_view& view, const api::object_key& key,
                                       api::time_point now);

/// Whether a toleration of a pod tolerates a taint of a node (Kubernetes API, Toleration).
[[nodiscard]] bool tolerates(corev1::toleration toleration, corev1::taint taint) noexcept;

} // namespace troupe::policies::controllers
