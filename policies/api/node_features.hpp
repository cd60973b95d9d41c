#pragma once
#include "policies/api/views/core_v1.hpp"
#include <string_view>
#include <vector>

// Node declared features (KEP-5328): the features that a kubelet lists in `status.declaredFeatures`.
namespace troupe::api {

/// The strings are static.
using feature_names = std::vector<std::string_view>;

/// Returns the features that Troupe's kubelet declares, sorted as the API requires.
[[nodiscard]] feature_names declared_features();

/// Whether the node declares the feature, or has it without a declaration.
[[nodiscard]] bool node_supports(corev1::node node, std::string_view feature);
[[nodiscard]] bool have_same_features(corev1::node a, corev1::node b);

/// Returns the features that a node needs to run the pod.
[[nodiscard]] feature_names features_to_run(corev1::pod_spec spec);
/// Returns those of them that Troupe 0.1.0 lacks.
[[nodiscard]] feature_names features_after_first_release(corev1::pod_spec spec);
/// Returns the features that a node needs to apply a resize.
[[nodiscard]] feature_names features_to_resize(corev1::pod_spec before, corev1::pod_spec after);

/// This release declares no features, so only its version identifies it.
inline constexpr std::string_view first_release = "0.1.0";

/// Returns the Troupe version of a node, or an empty string for a stock kubelet.
[[nodiscard]] inline std::string_view troupe_version_of(corev1::node node) {
  constexpr std::string_view marker = "+troupe-";
  const auto version = node.status().node_info().kubelet_version();
  const auto at = version.find(marker);
  return at == std::string_view::npos ? std::string_view() : version.substr(at + marker.size());
}

} // namespace troupe::api
