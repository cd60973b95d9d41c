#pragma once
#include "policies/api/object_table.hpp"
#include "policies/kubelet/volumes/pod_certificate.hpp"
#include "policies/kubelet/volumes/volume.hpp"

namespace troupe::policies::offline {

/// The type under which checkpoints are saved. The API does not serve it.
inline const api::group_resource checkpoints_type{"troupe.dev", "podcheckpoints"};

/// The data that a kubelet needs to run one pod without the API server, and that no informer provides.
struct checkpoint {
  node::token_table tokens;
  std::string runtime_handler;
  api::json::object status; ///< From `local_status`. It is empty while the API server has the current status.
  std::map<std::string, node::pod_credential> certificates{}; ///< By the ID of their source
  api::json::value trust_bundles = nullptr;                   ///< From `bundles_to_save`
};

[[nodiscard]] api::object_ptr to_object(std::string_view pod_uid, const checkpoint& saved);
/// Returns an empty checkpoint if `checkpoints` has none for the pod.
[[nodiscard]] checkpoint checkpoint_of(corev1::pod pod, const api::object_table& checkpoints);
/// Returns the key of the pod's checkpoint. A mirror pod shares it with its static pod.
[[nodiscard]] api::object_key checkpoint_key(corev1::pod pod);

/// Reduces a pod status for a checkpoint. Condition timestamps are dropped, because they change with each failed
/// report. A pod without a running sandbox is not ready, and its IP address may already belong to another pod.
[[nodiscard]] api::json::object local_status(api::json::object status, bool sandbox_running);

/// Returns the pod with the status of its checkpoint, unless the pod's own status is newer.
[[nodiscard]] api::object_ptr with_local_status(const api::object_ptr& pod, const checkpoint& saved);

/// Whether a node may start this pod although it cannot check that the pod still exists. Without `autonomy`, that is
/// only a pod that the control plane never evicts from an unreachable node.
[[nodiscard]] bool may_start_offline(corev1::pod pod, bool autonomy);

} // namespace troupe::policies::offline
