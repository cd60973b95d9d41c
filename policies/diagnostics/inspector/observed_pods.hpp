#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/diagnostics/inspector/queries.hpp"

/// Selects the pods whose failed lookups, requests and connections the inspector collects from the nodes.
namespace troupe::policies::inspection {

/// Every node receives the list of pods.
inline constexpr std::size_t observed_pods_max = 500;

struct observed_pods {
  std::vector<corev1::pod> pods; ///< Those that are not ready come first, and those that have succeeded last.
  bool truncated = false;
};

/// Skips the pods that have never had an IP address, because they cannot have failures.
[[nodiscard]] observed_pods select_observed_pods(std::vector<corev1::pod> pods);

[[nodiscard]] pod_failures_query failures_query_for(const std::vector<corev1::pod>& pods);

} // namespace troupe::policies::inspection
