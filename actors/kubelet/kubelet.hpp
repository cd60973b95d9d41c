#pragma once
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/node/kubelet.hpp"
#include "actors/kubelet/context.hpp"
#include "actors/kubelet/finished_pods.hpp"
#include "actors/kubelet/pod_list.hpp"
#include "policies/api/object_table.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace troupe::actors::kubelet {

/// A pod that a file on this node describes. Its actor speaks to the kubelet as to the API, which only gets an image of
/// it: the mirror pod.
struct static_entry {
  object_handle wanted;  ///< as the file has it; null: no file does
  object_handle running; ///< the reading that its actor began with; null: there is no actor
  object_handle mirror;  ///< as the API has it; null: it has none
  bool starting = false, telling = false;
};
using static_entries = std::map<api::object_key, static_entry>;

/// What a kubelet hears beside its outward interface.
using kubelet_inside = kubelet_actor::extend<
    /// A pod's API call, passed on; fails with `unavailable` while there is no API server.
    caf::replies_to<call_atom, shared<apiserver::call>>::with<shared<apiserver::reply>>,
    /// From the pods informer, and the saved checkpoints from `offline_state`.
    caf::reacts_to<changed_atom, shared<informer::update>>,
    /// From a pod: its new checkpoint.
    caf::reacts_to<write_atom, object_handle>,
    /// From the runtime.
    caf::reacts_to<event_atom, shared<runtime::container_event>>,
    /// Its own timers: lease, node status, and another try at registration or adoption.
    caf::reacts_to<tick_atom>, caf::reacts_to<status_atom>, caf::reacts_to<retry_atom>,
    /// From its eviction manager: pressure on the node, a question for the pods that run, one that has to go and why.
    caf::reacts_to<status_atom, policies::node::node_pressure>,
    caf::replies_to<list_atom>::with<shared<pod_list>>, caf::reacts_to<stop_atom, std::string, std::string>,
    /// From its shutdown manager: whether the machine goes down, and a pod that has to end within so many seconds.
    caf::reacts_to<status_atom, bool>, caf::reacts_to<stop_atom, std::string, std::int64_t>,
    /// From its manifests: the static pods of the node, and whether every manifest could be read.
    caf::reacts_to<load_atom, shared<pod_list>, bool>,
    /// Its own timer: the mirror pod of that name may come back.
    caf::reacts_to<tick_atom, std::string, std::string>,
    /// From the pod resources API.
    reads_active_pods,
    /// From a pod that begins: it needs devices.
    caf::reacts_to<make_atom, object_handle>,
    /// From who gives them: how many there are.
    caf::reacts_to<stats_atom, policies::node::device_amounts>,
    /// From a pod that asks for more than it has: why it must wait, as reason and message; empty: it need not.
    caf::replies_to<runtime::resize_atom, object_handle>::with<std::string, std::string>,
    /// Its own timer: looks at the size of logs.
    caf::reacts_to<logs_atom>,
    /// Its own timer: spawns the actor of a pod anew that failed.
    caf::reacts_to<restart_atom, std::string>>;

struct kubelet_state {
  static inline const char* name = "kubelet";
  using self_pointer = stateful<kubelet_state, kubelet_inside::base>*;
  explicit kubelet_state(self_pointer s) : self(s) {}
  /// However the kubelet ends, the actors of its pods end with it; their containers run on and are adopted later.
  ~kubelet_state();

  // kubelet.cpp: pods
  void begin(directory::directory_actor dir, node_context_ptr context);
  void take_inventory();
  void rotate_logs();
  void arm_rotation();
  void pods_changed(const informer::update& u);
  /// Notifies the actors of existing pods, and returns the pods that have no actor.
  std::vector<object_handle> forward_changes(const informer::update& u);
  void settle();
  /// `existing` lists what the runtime already has, and may be null. A pod without a sandbox waits for `admit_pods`.
  void spawn_pod(const object_handle& pod, const shared<runtime::inventory>& existing);
  [[nodiscard]] pod_list active(std::string_view except_uid = {}) const;
  void happened(const shared<runtime::container_event>& event);
  void pod_down(const caf::down_msg& down);
  void revive(const std::string& uid);
  caf::result<caf::actor> open(const shared<streams::request>& request, const caf::actor& client);

  // kubelet_orphans.cpp
  void remove_orphans();
  /// Removes the sandboxes of unknown pods, and adds those that must stay to `unmatched_statics`.
  void remove_orphan_sandboxes(const std::vector<runtime::sandbox_status>& sandboxes);
  [[nodiscard]] bool is_unmatched_static(const api::object_key& key) const;
  /// The status timer repeats this while `has_orphan_files` is set.
  task<> remove_orphan_files();

  // kubelet_static.cpp: pods from files
  void manifests_changed(const pod_list& all, bool complete);
  void settle_statics();
  void settle_static(const api::object_key& key);
  void start_static(const api::object_key& key);
  void static_ended(const std::string& uid);
  [[nodiscard]] bool is_own(const std::string& uid) const;
  std::optional<apiserver::reply> answer_static(const apiserver::call& c);
  std::optional<informer::update> take_mirrors(const informer::update& u);
  void mirror_rested(const api::object_key& key);
  void tell_mirror(const api::object_key& key);

  // kubelet_offline.cpp: pods from the saved state
  void follow_checkpoints(const directory::directory_actor& dir);
  void checkpoints_loaded(const informer::update& saved);
  void save_checkpoint(const object_handle& checkpoint);
  void adopt_saved_pods();

  // kubelet_pages.cpp: what it answers as a server
  caf::result<std::uint32_t, std::string, std::string> page(const std::string& target);
  caf::result<std::uint32_t, std::string, std::string> metrics_with_volumes();

  // kubelet_node.cpp: the node
  [[nodiscard]] apiserver::user node_user() const { return apiserver::node(ctx->config.facts.name); }
  [[nodiscard]] std::string node_subject() const { return "nodes/" + ctx->config.facts.name; }
  /// Returns null if the API server does not respond. A lasting failure raises the health problem `reason`.
  task<shared<apiserver::reply>> try_call(apiserver::call_ptr call, const char* reason);
  task<> register_node();
  void registered(const object_handle& node);
  void pressure_changed(const policies::node::node_pressure& now);
  void look_at_node();
  task<> update_node_status();
  void see(const api::json::object& status);
  task<> renew_lease();
  void retry_later();

  /// From `reserved` on, a pod holds resources and ports. A reserved pod waits for terminating pods to stop.
  enum class admission_stage : std::uint8_t {
    arrived, reading_node, node_read, rejected, reserved, admitted, preempted
  };
  struct entry {
    caf::actor actor;     ///< Null until the pod is admitted or rejected.
    object_handle pod;    ///< the newest version that the actor was sent
    bool gone = false;    ///< the API has it no more
    admission_stage stage = admission_stage::arrived;
    /// Notifies the actor once that the Pod was deleted.
    void mark_gone();
  };
  void start_pod_actor(entry& target, const std::optional<policies::node::refusal>& rejection,
                       runtime::inventory existing = {});
  // kubelet_admission.cpp
  /// Starts the actors of the waiting pods that can be admitted or rejected now.
  void admit_pods();
  caf::result<void> request_devices(const object_handle& pod);
  // kubelet_trust_bundles.cpp
  /// Does nothing for a pod that mounts no ClusterTrustBundle.
  void subscribe_to_trust_bundles(const entry& pod);

  self_pointer self;
  health::reporter problems{*self};
  node_context_ptr ctx;
  directory::directory_actor host_directory;
  caf::actor trust_bundles;               ///< Null until a pod mounts a ClusterTrustBundle
  apiserver::apiserver_actor api;         ///< null while there is no API server
  std::map<std::string, entry> pods;      ///< by uid
  finished_pods finished;
  static_entries statics;                 ///< by name
  bool manifests_read = true;             ///< false: static pods may be to come
  bool manifests_complete = true;         ///< If false, a static pod may be missing from `statics`.
  std::vector<runtime::sandbox_status> unmatched_statics; ///< Kept because an unreadable manifest may define them
  std::set<std::string> found_running;    ///< The UIDs of the pods that had a ready sandbox before adoption
  shared<runtime::inventory> inventory;   ///< while pods are matched with it: what runs already
  bool adopted = false;                   ///< the first list and the inventory were matched
  bool listed = false;                    ///< the informer has sent its first list
  bool counting = false;                  ///< the inventory was asked for
  std::map<std::string, std::string> logs;///< log files of running containers, by container id
  bool rotation_armed = false;            ///< the timer for `rotate_logs` runs: never without running containers
  api::object_table desired;              ///< the API's pods of this node until `adopted`
  caf::actor offline_state;               ///< Null on a host that saves no state
  api::object_table checkpoints;          ///< By pod UID
  bool awaits_checkpoints = false, has_orphan_files = false;
  bool registering = false, retrying = false, reading_node = false, labels_written = false;
  api::duration retry_pause{};            ///< before the last retry; grows until the node is registered
  object_handle node;                     ///< as the API has it; null until registered
  api::json::object reported;             ///< the status that was written last, with the conditions that others changed
  api::time_point reported_at{};
  policies::node::node_pressure pressure; ///< on memory, disk and processes
  policies::node::device_amounts devices; ///< what plugins offer
  std::string network_reason, network_message; ///< of the node's network; empty: nothing is wrong
  bool going_down = false;                ///< the machine is
  std::uint64_t restarts = 0;             ///< of pod actors that failed
  bool lease_made = false, lease_busy = false, status_busy = false;
};

/// `system.spawn(kubelet, environment, directory, config)`; offer it as "kubelet/<node>".
kubelet_inside::behavior_type kubelet(kubelet_state::self_pointer self, environment_ptr env,
                                      directory::directory_actor dir, kubelet_config config);

} // namespace troupe::actors::kubelet
