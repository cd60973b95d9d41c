#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/kubelet/pod/pod_containers.hpp"
#include "actors/kubelet/pod/pod_context.hpp"
#include <string>
#include <vector>

namespace troupe::actors::kubelet {

/// Creates, stops and replaces the sandbox of one pod.
class pod_sandbox {
public:
  pod_sandbox(pod_context& context, pod_containers& containers) : context_(context), containers_(containers) {}

  /// Takes over the newest sandbox of an earlier kubelet and removes the others. Returns false if there is none.
  bool adopt(const std::vector<runtime::sandbox_status>& sandboxes);
  /// Reads the pod's RuntimeClass. Throws `sandbox_failure` or `request_error`.
  task<std::string> runtime_handler();
  /// Throws `request_error`.
  task<> run(std::string handler);
  task<> stop();
  /// Removes a broken sandbox with its containers. The next sync decides whether the pod gets another one.
  task<> remove_broken();

  [[nodiscard]] static sandbox_failure creation_failed(std::string_view reason);

private:
  pod_context& context_;
  pod_containers& containers_;
};

} // namespace troupe::actors::kubelet
