#pragma once
#include "actors/framework/metrics/instruments.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include <array>

namespace troupe::actors::kubelet {

/// Metrics that all kubelets of a process share. Thread safe.
class kubelet_metrics {
public:
  [[nodiscard]] static kubelet_metrics& instance();

  void count_eviction(policies::node::signal cause);
  /// The volumes of a pod are mounted together, so each of its plugins is recorded with the same duration.
  static void record_mount(corev1::pod pod, bool success, double seconds);

  std::shared_ptr<metrics::histogram> sandbox_starts, container_starts;
  metrics::cell health_checks{0};
  metrics::cell certificate_expiration{0}; ///< Of the node's certificate, in seconds since 1970; 0 if unknown.

private:
  kubelet_metrics();
  std::array<std::shared_ptr<metrics::cell>, 4> evictions_;
};

/// Counters of pod starts and container exits. A series appears with its first event and outlives the pod.
namespace lifecycle_counts {

inline constexpr metrics::family terminated_containers{"kubelet_terminated_containers_total", "counter",
                                                       "[ALPHA] Number of containers that have exited.", true};
inline constexpr metrics::family user_namespaced_pods{"kubelet_started_user_namespaced_pods_total", "counter",
                                                      "[ALPHA] Number of starts of pods with a user namespace.", true};
inline constexpr metrics::family user_namespaced_pod_errors{
    "kubelet_started_user_namespaced_pods_errors_total", "counter",
    "[ALPHA] Number of failed starts of pods with a user namespace.", true};

inline void increment(const metrics::family& family, metrics::label_list labels = {}) {
  ++*metrics::instruments::instance().count(family, std::move(labels));
}

} // namespace lifecycle_counts

} // namespace troupe::actors::kubelet
