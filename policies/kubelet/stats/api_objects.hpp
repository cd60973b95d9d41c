#pragma once
#include "policies/api/json.hpp"
#include "policies/kubelet/stats/node_stats.hpp"
#include <string>

namespace troupe::policies::metrics {

inline constexpr std::string_view api_group = "metrics.k8s.io", api_version = "metrics.k8s.io/v1beta1";

/// A NodeMetrics of metrics.k8s.io/v1beta1 for the node and a PodMetrics for each pod whose running containers all have
/// figures: {"node": …, "pods": […]}. Without `node` where it has none yet.
[[nodiscard]] api::json::object api_objects(const node_stats& node);

/// As Go prints a duration: "15.02s", "1m0s".
[[nodiscard]] std::string go_duration(std::int64_t us);

} // namespace troupe::policies::metrics
