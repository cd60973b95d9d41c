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

} // namespace troupe::api
