#pragma once
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/task.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/informer/backlog.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/informer/pending_causes.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "actors/scheduler/reservations.hpp"
#include "policies/scheduler/interface/pod_info.hpp"
#include "policies/scheduler/pod_condition.hpp"
#include "policies/scheduler/preemption.hpp"
#include "policies/scheduler/scheduling_queue.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <set>

namespace troupe::actors::scheduler {

/// Places the pods of schedulerName "default-scheduler". Directory role: "scheduler". Nobody asks it anything: it
/// follows the informers of pods, nodes, disruption budgets, namespaces, claims, volumes and storage classes, and
/// writes bindings.
using scheduler_actor = informer::follower_actor;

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

struct scheduler_state;

/// Preempts pods for in-place resizes that a kubelet has deferred. It has a timer only while there are such resizes.
class deferred_resizes {
public:
  explicit deferred_resizes(scheduler_state& owner) : owner_(owner) {}
  /// Call it for each change of a bound pod.
  void observe(const policies::scheduling::pod_info& pod);

private:
  task<> run();
  /// Returns false after an error.
  task<bool> preempt(policies::scheduling::pod_ptr pod, policies::scheduling::pod_ptr victim);

  scheduler_state& owner_;
  std::set<api::object_key> pods_;
  bool running_ = false;
};

inline const apiserver::resource_path pods_path{"", "v1", "pods"};

struct scheduler_config {
  std::string scheduler_name = "default-scheduler";
  std::size_t writes_max = 128; ///< calls that wait for the API server; no pod is tried while there are so many
  std::size_t batch_max = 16;   ///< pods tried in one turn
  caf::timespan call_timeout = std::chrono::seconds(5);
  caf::timespan claims_timeout = std::chrono::minutes(10); ///< For a placed pod's volumes or binding conditions.
  policies::scheduling::queue_config queue;
  policies::scheduling::algorithm_config search;
};

struct scheduler_state : pod_binder {
  static inline const char* name = "scheduler";
  using self_pointer = stateful<scheduler_state, scheduler_actor::base>*;
  explicit scheduler_state(self_pointer s) : self(s) {}

  // What happens around it (observe.cpp).
  void process_backlog();
  void changed(const informer::update& u);
  void budgets_changed(const informer::update& u);
  void pods_changed(const informer::update& u);
  void nodes_changed(const informer::update& u);
  void namespaces_changed(const informer::update& u);
  void storage_changed(const informer::update& u);
  void follow_devices();
  task<> detect_missing_taint_rules();
  /// Whether the first lists of all device types that the pod depends on have arrived.
  [[nodiscard]] bool knows_devices_for(const scheduling::pod_info& pod) const;
  /// Retries the unschedulable pods that the event may help.
  void retry_after(scheduling::cluster_event event);
  void devices_changed(const informer::update& u);
  void wake_for_devices(const api::object* claim) override;
  void pod_came(const std::string& node);
  void pod_seen(const api::object_ptr& pod);
  void pod_gone(const api::object_key& key);
  void node_seen(const api::object_ptr& node);

  // Turns and timers (behavior.cpp).
  void wake();
  void run();
  void resume();
  void arm();
  void end_backoff();

  // Placing (bind.cpp).
  void place(const policies::scheduling::pod_ptr& pod);
  void assume(const scheduling::pod_ptr& pod, const std::string& node) override;
  bool bind_or_reserve(const scheduling::pod_ptr& pod, const std::string& node) override;
  task<> bind(scheduling::pod_ptr pod, std::string node);
  void release(const scheduling::pod_ptr& pod, const std::string& node, std::string why) override;
  [[nodiscard]] bool can_write() const override { return bool(api); }
  task<> await_binding_timeout(scheduling::pod_ptr pod, std::string message) override;
  task<write_reply> write(apiserver::call_ptr call) override;
  task<> run_writes(task<> work) override;
  /// Sends a write on behalf of an unschedulable pod. If it fails, records an Event and retries the pod.
  void write_for(const scheduling::pod_ptr& pod, const apiserver::call_ptr& call);
  task<> write_or_retry(scheduling::pod_ptr pod, apiserver::call_ptr call);
  void refuse(const policies::scheduling::pod_ptr& pod, policies::scheduling::diagnosis why);
  void evict(const policies::scheduling::pod_ptr& pod, const policies::scheduling::preemption_result& how);
  void report(const policies::scheduling::pod_ptr& pod, const policies::scheduling::refusal& why);

  self_pointer self;
  environment_ptr env;
  scheduler_config config;
  directory::directory_actor directory;
  random_source chance;
  apiserver::apiserver_actor api; ///< null while there is no API server
  events::recorder_actor recorder;
  informer::update_backlog backlog; ///< Holds only updates of pods.
  policies::scheduling::cluster all;
  policies::scheduling::algorithm how{policies::scheduling::default_plugins()};
  policies::scheduling::scheduling_queue queue;
  tracing::pending_causes<api::object_key> causes; ///< Of the pods that are not bound yet
  /// Pods that are on their node in `all` although the informer has not shown it yet, with their uids.
  std::unordered_map<api::object_key, std::string> assumed;
  deferred_resizes resizes{*this};
  volume_reservations volume_claims{*this, all};
  device_reservations device_claims{*this, all, volume_claims, env};
  std::set<std::string> storage_known, devices_known; ///< types whose first lists are in
  bool follows_devices = false;                       ///< Set by the first DeviceClass or pod with claims.
  std::size_t writes = 0;
  scheduler_meter meter;
  bool pods_known = false, nodes_known = false, budgets_known = false; ///< nothing is placed before all are
  bool namespaces_known = false; ///< Without their labels, a namespaceSelector would match the wrong pods.
  [[nodiscard]] bool synced() const noexcept {
    return pods_known && nodes_known && budgets_known && namespaces_known && backlog.empty();
  }
  bool run_sent = false;
  actor_timer timer{self->core(), "end_backoff", [this] { end_backoff(); }};
  std::optional<policies::queueing::instant> timer_due;
};

/// `system.spawn(scheduler, env, directory, scheduler_config{})`.
scheduler_actor::behavior_type scheduler(scheduler_state::self_pointer self, environment_ptr env,
                                         const directory::directory_actor& dir, scheduler_config config);

} // namespace troupe::actors::scheduler
