#include "policies/diagnostics/inspector/observed_pods.hpp"
#include "policies/api/pod.hpp"
#include <algorithm>

namespace troupe::policies::inspection {

observed_pods select_observed_pods(std::vector<corev1::pod> pods) {
  std::erase_if(pods, [](corev1::pod pod) { return pod.status().pod_ip().empty() && !api::is_terminal(pod); });
  std::ranges::stable_sort(
      pods, {}, [](corev1::pod pod) { return std::pair(pod.status().phase() == "Succeeded", api::is_pod_ready(pod)); });
  const bool truncated = pods.size() > observed_pods_max;
  if (truncated) pods.resize(observed_pods_max);
  return {std::move(pods), truncated};
}

pod_failures_query failures_query_for(const std::vector<corev1::pod>& pods) {
  pod_failures_query out;
  for (const auto pod : pods) {
    pod_failures::pod_addresses addresses;
    for (const auto each : pod.status().pod_ips())
      addresses.ips.emplace_back(each.ip());
    out.pods.emplace_back(pod.uid(), std::move(addresses));
  }
  return out;
}

} // namespace troupe::policies::inspection
