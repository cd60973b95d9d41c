#pragma once
#include "actors/kubelet/agent/log_rotator.hpp"
#include "actors/kubelet/agent/static_pod_manager.hpp"
#include "actors/kubelet/offline/offline_state.hpp"

namespace troupe::actors::kubelet {

/// Matches the desired pods, from the API or the saved state, with what exists on the node. It adopts the pods that
/// run, and removes what is left of the pods that were deleted while the kubelet was down.
class pod_reconciler {
public:
  pod_reconciler(kubelet_context& context, pod_manager& pods, static_pod_manager& statics, log_rotator& logs)
      : context_(context), pods_(pods), statics_(statics), logs_(logs) {}

  void follow_checkpoints();
  void save_checkpoint(const object_handle& checkpoint);
  void pods_changed(const informer::update& all);
  void manifests_changed(const pod_list& all, bool complete);
  /// These two do nothing unless work is pending, so timers can repeat them.
  task<> take_inventory();
  task<> remove_orphan_files();

private:
  void checkpoints_loaded(const informer::update& saved);
  void try_adopt();
  void adopt_saved_pods();
  bool is_orphan(const std::string& uid);
  void remove_orphan_sandboxes(const std::vector<runtime::sandbox_status>& sandboxes);
  task<error_or<>> remove_orphan_directories(bool logs);

  kubelet_context& context_;
  pod_manager& pods_;
  static_pod_manager& statics_;
  log_rotator& logs_;
  api::object_table desired_;            ///< Empty after the adoption
  shared<runtime::inventory> inventory_; ///< Null after the adoption
  checkpoint_store_actor offline_state_; ///< Null on a host that saves no state
  bool listed_ = false;                  ///< The informer has sent its first list.
  bool inventory_requested_ = false, awaits_checkpoints_ = false, has_orphan_files_ = false;
};

} // namespace troupe::actors::kubelet
