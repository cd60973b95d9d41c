#pragma once
#include "policies/api/object_table.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include "policies/text/error.hpp"

namespace troupe::policies::node {

[[nodiscard]] bool uses_trust_bundles(corev1::pod pod);

/// Returns the bundles that the pod selects, for its checkpoint, or null if they exceed 256 KiB.
[[nodiscard]] api::json::value bundles_to_save(corev1::pod pod, const api::object_table& bundles);
[[nodiscard]] std::optional<api::object_table> saved_bundles(const api::json::value& saved);

/// Fills the files of the volume's `clusterTrustBundle` sources, which `volume_content` leaves empty. Each file gets
/// every selected certificate once, in a stable order. Fails if all of `files` would exceed `bytes_max`.
[[nodiscard]] error_or<> fill_trust_bundles(volume_files& files, corev1::volume volume,
                                            const api::object_table& bundles,
                                            std::size_t bytes_max = volume_content_max, std::string_view pod_uid = {});

} // namespace troupe::policies::node
