#pragma once
#include "actors/kubelet/agent/pod_reconciler.hpp"
#include "actors/kubelet/volumes/volume_agents.hpp"

namespace troupe::actors::kubelet {

/// Manages one node and its pods. It connects the parts in agent/, and passes each message to the part that owns it.
class kubelet_state {
public:
  static inline const char* name = "kubelet";
  using self_pointer = stateful<kubelet_state, kubelet_inside::base>*;
  explicit kubelet_state(self_pointer self);
  ~kubelet_state();

  void start(directory::directory_actor dir, node_context_ptr ctx);
  kubelet_inside::behavior_type handlers();
  [[nodiscard]] api::json::object describe() const;

private:
  void on_runtime_event(const shared<runtime::container_event>& event);
  void on_status_timer();
  void on_retry_timer();
  caf::result<shared<apiserver::reply>> call_api(const apiserver::call_ptr& call);

  // kubelet_pages.cpp
  caf::result<std::uint32_t, std::string, std::string> page(const std::string& target);
  caf::result<std::uint32_t, std::string, std::string> metrics_with_volumes();
  caf::result<caf::actor> open(const shared<streams::request>& request, const caf::actor& client);

  kubelet_context context_;
  node_manager node_;
  pod_manager pods_{context_, node_};
  static_pod_manager statics_{context_, node_, pods_};
  log_rotator logs_{context_};
  pod_reconciler reconciler_{context_, pods_, statics_, logs_};
  volume_agents volume_agents_{context_};
  std::shared_ptr<void> fitness_subscription_;
};

/// `system.spawn(kubelet, environment, directory, config)`; offer it as "kubelet/<node>".
kubelet_inside::behavior_type kubelet(kubelet_state::self_pointer self, environment_ptr env,
                                      directory::directory_actor dir, kubelet_config config);

} // namespace troupe::actors::kubelet
