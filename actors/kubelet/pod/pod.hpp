#pragma once
#include "actors/framework/streams/interface.hpp"
#include "actors/kubelet/pod/container_image.hpp"
#include "actors/kubelet/pod/pod_claims.hpp"
#include "actors/kubelet/pod/pod_containers.hpp"
#include "actors/kubelet/pod/pod_context.hpp"
#include "actors/kubelet/pod/pod_eviction.hpp"
#include "actors/kubelet/pod/pod_prober.hpp"
#include "actors/kubelet/pod/pod_resizer.hpp"
#include "actors/kubelet/pod/pod_resource_claims.hpp"
#include "actors/kubelet/pod/pod_sandbox.hpp"
#include "actors/kubelet/pod/pod_sources.hpp"
#include "actors/kubelet/pod/pod_start.hpp"
#include "actors/kubelet/pod/pod_status_manager.hpp"
#include "actors/kubelet/pod/pod_termination.hpp"
#include "actors/kubelet/pod/pod_volumes.hpp"
#include "actors/kubelet/pod/step_timers.hpp"
#include <optional>
#include <string>
#include <vector>

namespace troupe::actors::kubelet {

/// Implements `pod_actor`. It connects the parts of a pod, and passes each message to the part that owns it.
class pod_state {
public:
  static inline const char* name = "pod";
  using self_pointer = stateful<pod_state, pod_actor::base>*;
  explicit pod_state(self_pointer self);

  /// `sandboxes` and `runs` are what an earlier kubelet left. `misfit` says why the pod does not fit on the node.
  void start(node_context_ptr ctx, pod_parent_actor kubelet, object_handle object,
             const std::vector<runtime::sandbox_status>& sandboxes, const std::vector<runtime::container_status>& runs,
             const std::optional<policies::node::refusal>& misfit, const api::object_table& checkpoints,
             std::int64_t first_user);
  pod_actor::behavior_type handlers();
  [[nodiscard]] api::json::object describe() const;

private:
  void admit(const std::optional<policies::node::refusal>& rejection);
  void sync();
  void restart_all(const std::vector<std::string>& running);
  void report();

  void on_pod_changed(const object_handle& fresh);
  void on_source_changed();
  void on_runtime_event(const runtime::container_event& event);
  void on_status_written(bool exists);
  void retry_status();
  caf::result<caf::actor> open(const shared<streams::request>& request, const caf::actor& client);

  pod_context context_;
  pod_prober prober_;
  pod_sources sources_{context_};
  pod_images images_{context_};
  pod_claims claims_{context_, [this] { volumes_.refresh(); }};
  pod_volumes volumes_{context_, sources_, claims_};
  pod_containers containers_{context_, prober_};
  pod_sandbox sandbox_{context_, containers_};
  pod_resource_claims resource_claims_{context_, sandbox_};
  pod_resizer resizer_{context_, containers_};
  pod_eviction eviction_{context_};
  wait_timers waits_;
  pod_status_manager status_;
  pod_termination termination_{context_, containers_, volumes_, resource_claims_, status_};
  const start_services services_{volumes_, resource_claims_, sandbox_, eviction_,
                                 sources_, images_,          claims_,  containers_};
};

pod_actor::behavior_type pod(pod_state::self_pointer self, node_context_ptr ctx, pod_parent_actor kubelet,
                             object_handle object, std::vector<runtime::sandbox_status> sandboxes,
                             std::vector<runtime::container_status> runs, std::optional<policies::node::refusal> misfit,
                             const api::object_table& checkpoints, std::int64_t first_user);

} // namespace troupe::actors::kubelet
