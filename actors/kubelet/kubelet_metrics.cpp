#include "actors/kubelet/kubelet_metrics.hpp"
#include "policies/kubelet/stats/volume_counts.hpp"

namespace troupe::actors::kubelet {

namespace {

std::shared_ptr<metrics::histogram> slow_operation(const metrics::family& family, metrics::label_list labels) {
  return metrics::instruments::instance().measure(
      family, std::move(labels), {0.005, 0.025, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 15, 25, 50, 120, 300, 600});
}

std::shared_ptr<metrics::histogram> pod_worker_durations(const char* operation) {
  return slow_operation({"kubelet_pod_worker_duration_seconds", "histogram",
                         "[ALPHA] Duration of an attempt to start a sandbox (create) or a container (sync)."},
                        {{"operation_type", operation}});
}

std::shared_ptr<metrics::cell> evictions_for(const char* signal) {
  return metrics::instruments::instance().count(
      {"kubelet_evictions", "counter", "[ALPHA] Number of pods that were evicted under node pressure."},
      {{"eviction_signal", signal}});
}

} // namespace

kubelet_metrics::kubelet_metrics()
    : sandbox_starts(pod_worker_durations("create")), container_starts(pod_worker_durations("sync")),
      // The order is that of `node::signal`. The counters start at zero, so that `rate` sees the first eviction.
      evictions_{evictions_for("memory.available"), evictions_for("nodefs.available"),
                 evictions_for("nodefs.inodesFree"), evictions_for("pid.available")} {}

kubelet_metrics& kubelet_metrics::instance() {
  static kubelet_metrics all;
  return all;
}

void kubelet_metrics::count_eviction(policies::node::signal cause) {
  evictions_.at(static_cast<std::size_t>(cause))->fetch_add(1, std::memory_order_relaxed);
}

void kubelet_metrics::record_mount(corev1::pod pod, bool success, double seconds) {
  constexpr metrics::family family{"storage_operation_duration_seconds", "histogram",
                                   "[ALPHA] Duration of volume operations in seconds.", true};
  for (const auto volume : pod.spec().volumes()) {
    const std::string plugin(policies::metrics::volume_plugin_of(volume));
    const auto durations = slow_operation(family, {{"migrated", "false"},
                                                   {"operation_name", "volume_mount"},
                                                   {"status", success ? "success" : "fail-unknown"},
                                                   {"volume_plugin", plugin}});
    durations->observe(seconds);
  }
}

} // namespace troupe::actors::kubelet
