#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/environment.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <vector>

namespace troupe::policies::node {

/// A volume of a pod that a claim stands for, or one in the pod's own spec that a plugin brings.
struct claimed_volume {
  std::string name;       ///< in the pod
  api::object_ptr volume; ///< the PersistentVolume; for one of the pod alone what it would be
  bool read_only = false;
  api::object_ptr claim = nullptr; ///< null: it is in the pod's own spec and lives as long as the pod
};

/// The claim of a volume of the pod; empty if it has none. An ephemeral volume has one of its own.
[[nodiscard]] std::string claim_name_of(corev1::pod pod, corev1::volume volume);

/// Whether a plugin brings the volume to the pod: it has a claim, a driver, or is on the network.
[[nodiscard]] bool needs_plugin(corev1::pod pod, corev1::volume volume);
[[nodiscard]] bool needs_plugins(corev1::pod pod);

/// All of them. The error is the message of FailedMount, which names the volume and says why it has none yet.
[[nodiscard]] error_or<std::vector<claimed_volume>> claimed_volumes(corev1::pod pod, const object_source& source);

/// How much of a volume the kubelet gives to the pod's fsGroup.
enum class group_change { none, always, on_root_mismatch };
[[nodiscard]] group_change group_change_of(corev1::pod pod, const claimed_volume& volume);

/// Whether the volume has become larger and its file system waits for this node to follow.
[[nodiscard]] bool waits_for_growth(const claimed_volume& volume);
/// The status of the claim once it has.
[[nodiscard]] api::json::object grown_status(const claimed_volume& volume);

/// The supplemental groups that the annotations of the pod's PersistentVolumes grant to its containers.
[[nodiscard]] std::vector<std::int64_t> groups_of_volumes(corev1::pod pod, const object_source& source);

} // namespace troupe::policies::node
