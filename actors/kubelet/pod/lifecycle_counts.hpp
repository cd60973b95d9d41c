#pragma once
#include "actors/framework/metrics/instruments.hpp"
#include <mutex>
#include <set>

namespace troupe::actors::kubelet {

/// Counters of pod starts and container exits. A series appears with its first event and outlives the pod.
class lifecycle_counts {
public:
  static constexpr metrics::family terminated_containers{"kubelet_terminated_containers_total", "counter",
                                                         "[ALPHA] Number of containers that have exited."};
  static constexpr metrics::family user_namespaced_pods{"kubelet_started_user_namespaced_pods_total", "counter",
                                                        "[ALPHA] Number of starts of pods with a user namespace."};
  static constexpr metrics::family user_namespaced_pod_errors{
      "kubelet_started_user_namespaced_pods_errors_total", "counter",
      "[ALPHA] Number of failed starts of pods with a user namespace."};

  void count(const metrics::family& family, metrics::label_list labels = {}) {
    auto series = metrics::instruments::instance().count(family, std::move(labels));
    ++*series;
    const std::lock_guard guard(mutex_);
    series_.insert(std::move(series));
  }

private:
  std::mutex mutex_;
  std::set<std::shared_ptr<metrics::cell>> series_;
};

} // namespace troupe::actors::kubelet
