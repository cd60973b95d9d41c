#pragma once
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/informer/backlog.hpp"
#include "actors/scheduler/interface.hpp"
#include "actors/scheduler/meter.hpp"
#include "policies/scheduler/algorithm.hpp"
#include "policies/scheduler/plugins/volume_binding.hpp"
#include "policies/scheduler/pod_condition.hpp"
#include "policies/scheduler/preemption.hpp"
#include "policies/scheduler/scheduling_queue.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <set>

namespace troupe::actors::scheduler {

inline const apiserver::resource_path pods_path{"", "v1", "pods"};

struct scheduler_config {
  std::string scheduler_name = "default-scheduler";
  std::size_t writes_max = 128; ///< calls that wait for the API server; no pod is tried while there are so many
  std::size_t batch_max = 16;   ///< pods tried in one turn
  caf::timespan call_timeout = std::chrono::seconds(5);
  caf::timespan claims_timeout = std::chrono::minutes(10); ///< for the volumes of a pod whose node is chosen
  policies::scheduling::queue_config queue;
  policies::scheduling::algorithm_config search;
};

struct scheduler_state {
  static inline const char* name = "scheduler";
  using self_pointer = stateful<scheduler_state, scheduler_actor::base>*;
  using done_function = std::function<void(const apiserver::reply*)>;
  explicit scheduler_state(self_pointer s) : self(s) {}

  // What happens around it (observe.cpp).
  void process_backlog();
  void changed(const informer::update& u);
  void budgets_changed(const informer::update& u);
  void pods_changed(const informer::update& u);
  void nodes_changed(const informer::update& u);
  void namespaces_changed(const informer::update& u);
  void storage_changed(const informer::update& u);
  void pod_came(const std::string& node);
  void pod_seen(const api::object_ptr& pod);
  void pod_gone(const api::object_key& key);
  void node_seen(const api::object_ptr& node);
  void node_gone(const std::string& node);

  // Turns and timers (behavior.cpp).
  void wake();
  void run();
  void arm();

  // Placing (bind.cpp).
  void place(const policies::scheduling::pod_ptr& pod);
  void bind(const policies::scheduling::pod_ptr& pod, const std::string& node);
  void bound(const policies::scheduling::pod_ptr& pod, const std::string& node, const apiserver::reply* reply);
  /// Sends a call; `done` gets the answer, or null if there was none in time.
  void write(shared<apiserver::call> call, done_function done);
  /// Sends a write on behalf of an unschedulable pod. If it fails, records an Event and retries the pod.
  void write_for(const policies::scheduling::pod_ptr& pod, const shared<apiserver::call>& call);

  // Pods that get their volumes with their node (claims.cpp).
  void reserve(const policies::scheduling::pod_ptr& pod, const std::string& node);
  void choose(const policies::scheduling::pod_ptr& pod, const std::string& node,
              const policies::scheduling::volume_choice& choice);
  void look_at_claims();
  /// The pod is not going to the node after all; it is tried again.
  void release(const policies::scheduling::pod_ptr& pod, const std::string& node, std::string why);

  /// A pod that is assumed on its node and waits for its claims.
  struct reservation {
    policies::scheduling::pod_ptr pod;
    std::string node;
    std::size_t open = 0; ///< writes under way
    std::map<api::object_key, std::int64_t> written = {}; ///< claims and volumes chosen, with their revisions
  };

  // Pods with claims for devices (devices.cpp).
  struct device_reservation : reservation {
    std::vector<api::object_key> allocating = {}; ///< claims whose allocations are assumed
  };
  using device_reservation_ptr = std::shared_ptr<device_reservation>;
  void follow_devices();
  void devices_changed(const informer::update& u);
  /// Pods that use the claim are tried again; null: all that wait for devices.
  void wake_for_devices(const api::object* claim);
  void reserve_devices(const policies::scheduling::pod_ptr& pod, const std::string& node);
  void allocate_claim(const device_reservation_ptr& mine, const api::object_ptr& claim, api::json::object allocation);
  /// `to_allocate`: what the claim gets after this write.
  void write_claim(const device_reservation_ptr& mine, shared<apiserver::call> call,
                   std::optional<api::json::object> to_allocate);
  void look_at_devices();
  /// `freed`: what was assumed for the pod may not have been written.
  void forget_devices(const api::object_key& pod, bool freed);
  void deallocate_claims(const policies::scheduling::pod_ptr& pod, const policies::scheduling::diagnosis& why);

  // Where no node does (refuse.cpp).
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
  /// Pods that are on their node in `all` although the informer has not shown it yet, with their uids.
  std::unordered_map<api::object_key, std::string> assumed;
  std::map<api::object_key, reservation> reserved;            ///< wait for volumes
  std::map<api::object_key, device_reservation_ptr> claiming; ///< wait for devices
  std::set<std::string> storage_known, devices_known;         ///< types whose first lists are in
  bool follows_devices = false;                               ///< from the first pod with resource claims on
  std::size_t writes = 0;
  scheduler_meter meter;
  bool pods_known = false, nodes_known = false, budgets_known = false; ///< nothing is placed before all are
  bool namespaces_known = false; ///< Without their labels, a namespaceSelector would match the wrong pods.
  [[nodiscard]] bool synced() const noexcept {
    return pods_known && nodes_known && budgets_known && namespaces_known && backlog.empty();
  }
  bool run_sent = false;
  std::uint64_t timer = 0; ///< of the newest timer; older ones do nothing
  std::optional<policies::queueing::instant> timer_due;
};

/// `system.spawn(scheduler, env, directory, scheduler_config{})`.
scheduler_actor::behavior_type scheduler(scheduler_state::self_pointer self, environment_ptr env,
                                         directory::directory_actor dir, scheduler_config config);

/// The identity of its writes: "system:kube-scheduler".
[[nodiscard]] const apiserver::user& identity();

} // namespace troupe::actors::scheduler
