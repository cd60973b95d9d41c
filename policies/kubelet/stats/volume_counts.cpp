#include "policies/kubelet/stats/volume_counts.hpp"
#include "policies/api/conditions.hpp"

namespace troupe::policies::metrics {

std::string_view volume_plugin_of(corev1::volume volume) {
  if (volume.config_map()) return "kubernetes.io/configmap";
  if (volume.csi()) return "kubernetes.io/csi";
  if (volume.downward_api()) return "kubernetes.io/downward-api";
  if (volume.empty_dir()) return "kubernetes.io/empty-dir";
  if (volume.host_path()) return "kubernetes.io/host-path";
  if (volume.image()) return "kubernetes.io/image";
  if (volume.iscsi()) return "kubernetes.io/iscsi";
  if (volume.nfs()) return "kubernetes.io/nfs";
  if (volume.projected()) return "kubernetes.io/projected";
  if (volume.secret()) return "kubernetes.io/secret";
  return volume.persistent_volume_claim() || volume.ephemeral() ? "troupe.dev/persistent-volume-claim" : "N/A";
}

void volume_counts::add(corev1::pod pod) {
  if (const auto phase = pod.status().phase(); phase == "Succeeded" || phase == "Failed") return;
  const bool mounted = api::is_condition_true(pod.status().conditions(), "PodReadyToStartContainers");
  for (const auto volume : pod.spec().volumes()) {
    auto& counted = by_plugin[volume_plugin_of(volume)];
    ++counted.desired;
    if (mounted) ++counted.mounted;
  }
}

} // namespace troupe::policies::metrics
