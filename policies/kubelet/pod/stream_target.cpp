#include "policies/kubelet/pod/stream_target.hpp"
#include "policies/api/pod.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::node {

namespace {

/// Why the container waits, as its status says.
std::string waiting_reason(corev1::pod pod, const container_record& r) {
  if (!r.waiting_reason.empty()) return r.waiting_reason;
  return pod.spec().init_containers().empty() ? "ContainerCreating" : "PodInitializing";
}

} // namespace

error_or<std::string> choose_container(corev1::pod pod, std::string_view named) {
  if (!named.empty()) {
    if (container_named(pod, named).spec) return std::string(named);
    return failure(error_code::invalid_argument,
                   fmt::format("container {} is not valid for pod {}", named, pod.name()));
  }
  std::vector<std::string_view> apps, init, ephemeral;
  for (auto& c : containers_of(pod)) {
    bool before = c.kind == container_kind::init || c.kind == container_kind::sidecar;
    (c.kind == container_kind::app ? apps : before ? init : ephemeral).push_back(c.name());
  }
  if (apps.size() == 1) return std::string(apps.front());
  if (apps.empty())
    return failure(error_code::invalid_argument,
                   fmt::format("a container name must be specified for pod {}", pod.name()));
  auto text = fmt::format("a container name must be specified for pod {}, choose one of: [{}]", pod.name(),
                          fmt::join(apps, " "));
  if (!init.empty()) text += fmt::format(" or one of the init containers: [{}]", fmt::join(init, " "));
  if (!ephemeral.empty()) text += fmt::format(" or one of the ephemeral containers: [{}]", fmt::join(ephemeral, " "));
  return failure(error_code::invalid_argument, std::move(text));
}

error_or<container_run> run_for_exec(corev1::pod pod, const pod_record& record, std::string_view container) {
  if (!container_named(pod, container).spec)
    return failure(error_code::not_found,
                   fmt::format("container {} not found in pod {}_{}", container, pod.name(), pod.ns()));
  auto& r = record.of(container);
  if (r.running()) return *r.current;
  if (api::is_terminal(pod))
    return failure(
        error_code::unavailable,
        fmt::format("cannot exec into a container in a completed pod; current phase is {}", pod.status().phase()));
  return failure(error_code::unavailable, fmt::format("container not found (\"{}\")", container));
}

error_or<container_run> run_for_logs(corev1::pod pod, const pod_record& record, std::string_view container,
                                     bool previous) {
  if (!container_named(pod, container).spec)
    return failure(error_code::invalid_argument,
                   fmt::format("container {} is not valid for pod {}", container, pod.name()));
  auto& r = record.of(container);
  bool has_log = r.current && r.current->state != run_state::created;
  if (previous) {
    // While a container waits for its restart, the run before is the one that just ended.
    if (r.exited() && !r.waiting_reason.empty()) return *r.current;
    if (r.previous) return *r.previous;
    return failure(error_code::invalid_argument,
                   fmt::format("previous terminated container \"{}\" in pod \"{}\" not found", container, pod.name()));
  }
  if (has_log) return *r.current;
  if (r.previous) return *r.previous;
  auto reason = waiting_reason(pod, r);
  if (reason == "ErrImagePull") reason = "image can't be pulled";
  if (reason == "ImagePullBackOff") reason = "trying and failing to pull image";
  return failure(error_code::invalid_argument,
                 fmt::format("container \"{}\" in pod \"{}\" is waiting to start: {}", container, pod.name(), reason));
}

} // namespace troupe::policies::node
