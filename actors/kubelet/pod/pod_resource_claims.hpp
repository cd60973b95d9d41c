#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/kubelet/pod/pod_context.hpp"
#include "actors/kubelet/pod/pod_sandbox.hpp"

namespace troupe::actors::kubelet {

/// Prepares and unprepares the ResourceClaims of one pod.
class pod_resource_claims {
public:
  pod_resource_claims(pod_context& context, pod_sandbox& sandbox) : context_(context), sandbox_(sandbox) {}

  /// Subscribes the pod to the health of its prepared devices.
  void watch_health() const;
  /// Throws `sandbox_failure`.
  task<> prepare();
  /// Returns true if the pod holds no claims. Otherwise unprepares them once nothing runs, and then syncs the pod. The
  /// API must not see a terminal phase earlier, because that frees the devices for other pods.
  [[nodiscard]] bool ensure_released();

private:
  [[nodiscard]] bool has_claims() const;
  task<> release();

  pod_context& context_;
  pod_sandbox& sandbox_;
  bool releasing_ = false;
  bool released_ = false;
};

} // namespace troupe::actors::kubelet
