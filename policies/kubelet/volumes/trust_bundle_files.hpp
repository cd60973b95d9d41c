#pragma once
#include "policies/api/object_table.hpp"
#include "policies/kubelet/volumes/volume.hpp"

namespace troupe::policies::node {

[[nodiscard]] bool uses_trust_bundles(corev1::pod pod);

/// Fills the files of the volume's `clusterTrustBundle` sources, which `volume_content` leaves empty. Each file gets
/// every selected certificate once, in a stable order. Fails if all of `files` would exceed `bytes_max`.
[[nodiscard]] or_text<void> fill_trust_bundles(volume_files& files, corev1::volume volume,
                                               const api::object_table& bundles,
                                               std::size_t bytes_max = volume_content_max);

} // namespace troupe::policies::node
