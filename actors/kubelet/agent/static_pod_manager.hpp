#pragma once
#include "actors/kubelet/agent/pod_manager.hpp"

namespace troupe::actors::kubelet {

/// Runs the pods that files on the node define, with or without an API server. The kubelet handles the API calls of
/// their actors itself, and copies the results to mirror pods.
class static_pod_manager {
public:
  static_pod_manager(kubelet_context& context, const node_manager& node, pod_manager& pods)
      : context_(context), node_(node), pods_(pods) {}

  /// If this is false, more static pods may appear.
  [[nodiscard]] bool is_loaded() const { return manifests_read_ || !context_.config().manifests; }
  [[nodiscard]] bool contains(const std::string& uid) const;
  /// Call `sync_all` afterwards. Returns the unmatched sandboxes, which must be checked again.
  std::vector<runtime::sandbox_status> set_manifests(const pod_list& all, bool complete);
  /// Adds the sandbox to `unmatched` and returns true if an unreadable manifest may define it.
  bool keep_unmatched(const runtime::sandbox_status& sandbox);
  [[nodiscard]] const std::vector<runtime::sandbox_status>& unmatched() const { return unmatched_; }
  void sync_all();
  void on_pod_ended(const std::string& uid);
  /// Returns nothing unless the call is about a static pod.
  std::optional<apiserver::reply> handle_call(const apiserver::call& c);
  /// Returns the update without its mirror pods, or nothing if it has none.
  std::optional<informer::update> take_mirrors(const informer::update& u);

private:
  struct entry {
    object_handle wanted;  ///< From the manifest; null if there is none
    object_handle running; ///< The version with which the actor started; null without an actor
    object_handle mirror;  ///< From the API; null if there is none
    bool starting = false, writing = false;
  };
  void sync(const api::object_key& key);
  task<> start(api::object_key key);
  task<> sync_mirror(api::object_key key);
  apiserver::call_ptr next_mirror_write(const api::object_key& key);

  kubelet_context& context_;
  const node_manager& node_;
  pod_manager& pods_;
  std::map<api::object_key, entry> entries_;
  std::vector<runtime::sandbox_status> unmatched_;
  bool manifests_read_ = false;
  bool manifests_complete_ = true; ///< If false, a static pod may be missing from `entries_`.
};

} // namespace troupe::actors::kubelet
