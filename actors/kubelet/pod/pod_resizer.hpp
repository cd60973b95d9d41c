#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/kubelet/pod/pod_containers.hpp"
#include "actors/kubelet/pod/pod_context.hpp"

namespace troupe::actors::kubelet {

/// Resizes the running containers of one pod in place.
class pod_resizer {
public:
  pod_resizer(pod_context& context, pod_containers& containers) : context_(context), containers_(containers) {}

  [[nodiscard]] bool busy() const { return busy_; }
  /// Applies the resources in the pod's spec, if they have changed and fit on the node.
  void sync();

private:
  task<> resize(std::int64_t generation);
  task<> apply();
  void back_off(std::int64_t generation);

  pod_context& context_;
  pod_containers& containers_;
  api::time_point retry_at_{};
  std::int64_t failed_generation_ = 0; ///< The backoff applies only to this generation of the pod.
  bool busy_ = false;
};

} // namespace troupe::actors::kubelet
