#pragma once
#include "actors/framework/metrics/instruments.hpp"
#include "policies/scheduler/scheduling_queue.hpp"

namespace troupe::actors::scheduler {

/// Counts under the names that dashboards for kube-scheduler ask for.
struct scheduler_meter {
  static inline const std::vector<double> scheduling_bounds{1e-5,  1e-4,  1e-3,  2e-3,  4e-3, 8e-3, 16e-3, 32e-3, 64e-3,
                                                            0.128, 0.256, 0.512, 1.024, 2,    4,    8,     16,    60};
  using cell_ptr = std::shared_ptr<metrics::cell>;
  static cell_ptr attempts(const char* result) {
    return metrics::instruments::instance().count(
        {"scheduler_schedule_attempts_total", "counter",
         "[STABLE] Number of attempts to schedule pods, by the result. 'unschedulable' means a pod could not be "
         "scheduled, while 'error' means an internal scheduler problem."},
        {{"profile", "default-scheduler"}, {"result", result}});
  }
  static cell_ptr pending(const char* queue) {
    return metrics::instruments::instance().count(
        {"scheduler_pending_pods", "gauge", "[STABLE] Number of pending pods, by the queue type."}, {{"queue", queue}});
  }

  cell_ptr scheduled = attempts("scheduled"), unschedulable = attempts("unschedulable"), error = attempts("error");
  cell_ptr active = pending("active"), backing_off = pending("backoff"), rejected = pending("unschedulable");
  std::shared_ptr<metrics::histogram> duration =
      metrics::instruments::instance().measure({"scheduler_scheduling_algorithm_duration_seconds", "histogram",
                                                "[ALPHA] Scheduling algorithm latency in seconds"},
                                               {}, scheduling_bounds);

  using histogram_ptr = std::shared_ptr<metrics::histogram>;
  static histogram_ptr attempt(const char* result) {
    return metrics::instruments::instance().measure(
        {"scheduler_scheduling_attempt_duration_seconds", "histogram",
         "[STABLE] Scheduling attempt latency in seconds (scheduling algorithm + binding)"},
        {{"profile", "default-scheduler"}, {"result", result}}, scheduling_bounds);
  }
  static histogram_ptr pod(const char* attempts) {
    return metrics::instruments::instance().measure(
        {"scheduler_pod_scheduling_sli_duration_seconds", "histogram",
         "[BETA] E2e latency for a pod being scheduled, from the time the pod enters the scheduling queue and might "
         "involve multiple scheduling attempts."},
        {{"attempts", attempts}}, scheduling_bounds);
  }
  histogram_ptr placed = attempt("scheduled"), refused = attempt("unschedulable");
  histogram_ptr at_once = pod("1"), at_last = pod("2+");

  /// A pod was bound.
  void bound(const policies::scheduling::scheduling_queue::times& t, policies::queueing::instant now) const {
    using seconds = std::chrono::duration<double>;
    placed->observe(seconds(now - t.tried).count());
    (t.attempts > 1 ? at_last : at_once)->observe(seconds(now - t.queued).count());
  }
  void show(const policies::scheduling::scheduling_queue& q) const {
    active->store(static_cast<std::int64_t>(q.active()), std::memory_order_relaxed);
    backing_off->store(static_cast<std::int64_t>(q.backing_off()), std::memory_order_relaxed);
    rejected->store(static_cast<std::int64_t>(q.unschedulable()), std::memory_order_relaxed);
  }
};

} // namespace troupe::actors::scheduler
