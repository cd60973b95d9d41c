#pragma once
#include "policies/cluster/k3s/settings.hpp"

/// The volumes of Rancher's local-path provisioner.
namespace troupe::policies::k3s {

[[nodiscard]] bool is_local_path_volume(view object);
/// Whether this is a PVC whose data should move with it. A pod's ephemeral volume does not.
[[nodiscard]] bool has_lasting_data(view object);
/// The same, if the PVC itself shows that its volume is a local-path volume.
[[nodiscard]] bool is_local_path_claim(view object);
[[nodiscard]] std::string directory_of(view volume);
[[nodiscard]] std::string host_of(view volume);
/// Whether a /proc/PID/mountinfo file shows a mount of the volume, or of a part of it.
[[nodiscard]] bool is_mounted_in(std::string_view mountinfo, view volume);
/// Returns the PersistentVolume for a copy on `node`. It is reserved for the same PVC.
[[nodiscard]] json::value copied_volume(view volume, const json::object& node);

} // namespace troupe::policies::k3s
