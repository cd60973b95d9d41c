#pragma once
#include "actors/framework/metrics/instruments.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/node/pressure.hpp"
#include <array>

namespace troupe::actors::kubelet {

/// Metrics that all kubelets of a process share. Thread safe.
class kubelet_metrics {
public:
  [[nodiscard]] static kubelet_metrics& instance();

  void count_eviction(policies::node::signal cause);
  /// The volumes of a pod are mounted together, so each of its plugins is recorded with the same duration.
  void record_mount(corev1::pod pod, bool success, double seconds);

  std::shared_ptr<metrics::histogram> sandbox_starts, container_starts;
  metrics::cell health_checks{0};
  metrics::cell certificate_expiration{0}; ///< Of the node's certificate, in seconds since 1970; 0 if unknown.

private:
  kubelet_metrics();
  std::array<std::shared_ptr<metrics::cell>, 4> evictions_;
  std::mutex mutex_;
  std::map<std::pair<std::string_view, bool>, std::shared_ptr<metrics::histogram>> mounts_;
};

} // namespace troupe::actors::kubelet
