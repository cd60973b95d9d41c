#pragma once
#include "actors/framework/base/tracing.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/streams/interface.hpp"
#include "actors/kubelet/agent/node_manager.hpp"
#include "policies/kubelet/pod/placement.hpp"
#include <map>
#include <set>

namespace troupe::actors::kubelet {

/// Pods that have ended and have no sandbox any more, as after a reboot. They need no actor, but their logs remain
/// readable until they are deleted.
class finished_pods {
public:
  void add(const object_handle& pod) { by_uid_.insert_or_assign(std::string(pod->uid()), pod); }
  /// Forgets the pods that have changed; the kubelet adds those again that remain. Returns whether any may be gone.
  [[nodiscard]] bool forget_changed(const informer::update& update);
  [[nodiscard]] bool contains(const std::string& uid) const { return by_uid_.contains(uid); }
  [[nodiscard]] const std::map<std::string, object_handle>& all() const { return by_uid_; }
  /// Returns null if the request is for another pod.
  [[nodiscard]] object_handle find(const streams::request& request) const;

private:
  std::map<std::string, object_handle> by_uid_;
};

/// Admits the pods of the node and supervises their actors.
class pod_manager {
public:
  /// From `reserved` on, a pod holds resources and ports. A reserved pod waits for terminating pods to stop.
  enum class admission_stage : std::uint8_t {
    arrived,
    reading_node,
    node_read,
    rejected,
    reserved,
    admitted,
    preempted
  };
  struct entry {
    pod_actor actor;   ///< Null until the pod is admitted or rejected.
    object_handle pod; ///< the newest version that the actor was sent
    bool gone = false; ///< the API has it no more
    admission_stage stage = admission_stage::arrived;
    tracing::context cause{}; ///< Until the actor starts
    /// Notifies the actor once that the Pod was deleted.
    void mark_gone();
  };

  pod_manager(kubelet_context& context, node_manager& node) : context_(context), node_(node) {}
  /// The containers keep running, and the next kubelet adopts them.
  void stop_actors();

  /// By UID
  [[nodiscard]] const std::map<std::string, entry>& all() const { return pods_; }
  [[nodiscard]] entry* find(std::string_view uid);
  [[nodiscard]] pod_list active(std::string_view except_uid = {}) const;
  [[nodiscard]] finished_pods& finished() { return finished_; }
  /// New actors get these, by pod UID.
  [[nodiscard]] api::object_table& checkpoints() { return checkpoints_; }
  [[nodiscard]] std::uint64_t restarts() const { return restarts_; }
  template <class... Ts> void notify_pod(const std::string& uid, const Ts&... fields) const {
    if (const auto found = pods_.find(uid); found != pods_.end()) actors::notify(found->second.actor, fields...);
  }

  /// Notifies the actors of existing pods, and returns the new pods. Static pods are not in the API's list.
  std::vector<object_handle> forward_changes(const informer::update& u,
                                             const std::function<bool(const std::string& uid)>& is_static);
  void on_node_changed();
  /// Returns null after a failure, which it reports.
  task<shared<runtime::inventory>> read_inventory();
  /// `existing` lists what the runtime already has, and may be null. A pod without a sandbox waits for `admit_pods`.
  void add(const object_handle& object, const shared<runtime::inventory>& existing);
  /// Starts the actors of the waiting pods that can be admitted or rejected now.
  void admit_pods();
  /// Returns the pod's UID if it has ended. Restarts an actor that has failed, and then returns an empty string.
  std::string on_actor_down(const caf::down_msg& down);
  caf::result<void> request_devices(const object_handle& pod,
                                    const std::vector<runtime::sandbox_status>& unmatched_statics);

private:
  void start_pod_actor(entry& target, const std::optional<policies::node::refusal>& rejection,
                       runtime::inventory existing = {});
  void subscribe_to_trust_bundles(const entry& pod);
  void publish_pods();
  task<> restart_actor(std::string uid);

  std::optional<policies::node::refusal> check_host(corev1::pod pod);
  policies::node::node_occupants occupants_beside(const entry& candidate);
  void reserve_room(entry& candidate, const policies::node::refusal& obstacle,
                    std::span<const api::object_ptr> victims);
  bool starts_without_node(const entry& candidate);
  bool decide_admission(entry& candidate);
  task<> read_node_for_admission();

  kubelet_context& context_;
  node_manager& node_;
  std::map<std::string, entry> pods_;
  finished_pods finished_;
  api::object_table checkpoints_;
  std::set<std::string> found_running_; ///< The UIDs of the pods that had a ready sandbox before adoption
  publisher_actor trust_bundles_;       ///< Null until a pod mounts a ClusterTrustBundle
  std::uint64_t restarts_ = 0;
  bool reading_node_ = false;
  bool has_published_ = false;
};

} // namespace troupe::actors::kubelet
