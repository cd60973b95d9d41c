#include "policies/api/pod.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/log_causes.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

/// Docker's socket is not listed: most pods that mount it need Docker itself, and not the node's runtime.
constexpr std::string_view runtime_socket_names = "containerd.sock|crio.sock";
constexpr const char* no_runtime_socket = "its node uses the embedded runtime, which has no socket";

bool is_on_embedded_runtime(const evidence& pod) {
  return api::string_at(pod.node, {"status", "nodeInfo", "containerRuntimeVersion"}).starts_with("troupe:");
}

bool is_runtime_socket_path(std::string_view path) {
  path = text::trim(path, "/");
  return has_phrase(path, runtime_socket_names) || ((path.starts_with("run/") || path.starts_with("var/run/")) &&
                                                    (path.ends_with("containerd") || path.ends_with("/crio")));
}

/// Returns the host path through which the container reaches the runtime's socket, or an empty string.
std::string_view mounted_runtime_socket(corev1::pod pod, corev1::container container) {
  for (const auto mount : container.volume_mounts()) {
    const auto path =
        pod.spec().volumes().find_if([&](auto each) { return each.name() == mount.name(); }).host_path().path();
    // By default, Chaos Mesh assumes that the node's runtime is Docker.
    if (is_runtime_socket_path(path) || (container.name() == "chaos-daemon" && mount.name() == "socket-path"))
      return path;
  }
  return {};
}

bool is_pending_with_event(const evidence& pod, std::string_view message) {
  return corev1::pod(pod.object).status().phase() == "Pending" &&
         std::ranges::any_of(pod.events, [&](corev1::event event) {
           return event.type() == "Warning" && event.message().find(message) != std::string_view::npos;
         });
}

} // namespace

void check_runtime_socket(findings& out) {
  if (!is_on_embedded_runtime(out.subject)) return;
  const corev1::pod pod = out.subject.object;
  for (const auto container : api::init_and_regular_containers(pod.spec())) {
    const auto path = mounted_runtime_socket(pod, container);
    if (path.empty()) continue;
    // Spegel also mounts containerd's content directory, and that volume can fail first.
    const bool fails = is_pending_with_event(out.subject, fmt::format("{} is not", path)) ||
                       is_pending_with_event(out.subject, "/io.containerd.");
    // A notice gets no advice, but a container can fail for this reason without logging it.
    const auto* hint =
        fails ? "" : "; to get one, start the node with '--runtime unix:///run/containerd/containerd.sock'";
    out.add_detailed(out.spec("the runtime of its node"), codes::needs_containerd, fails ? "" : harmless,
                     fmt::format("container {} mounts {} to reach the container runtime, but {}{}", container.name(),
                                 path, no_runtime_socket, hint));
  }
  const bool is_gpu_operand =
      std::ranges::any_of(api::object_or_empty(out.subject.object, {"spec", "nodeSelector"}),
                          [](const auto& label) { return label.key().starts_with("nvidia.com/gpu.deploy."); });
  if (is_gpu_operand && is_pending_with_event(out.subject, "no runtime for \"nvidia"))
    out.add(out.spec("the runtime of its node"), codes::needs_containerd,
            fmt::format("NVIDIA's GPU Operator installs its runtime handler through containerd, but {}",
                        no_runtime_socket));
}

optional_log_cause explain_by_node_layout(const log_context& at) {
  if (has_phrase(at.error.line, "failed to get arg root-dir|failed to get kubelet root dir"))
    return log_cause{
        codes::no_kubelet_process,
        "Longhorn looks for a process named kubelet, which a node lacks if it runs an earlier release or cannot use "
        "/var/lib/kubelet",
        "Set csi.kubeletRootDir=/var/lib/kubelet in Longhorn's Helm values. Without Helm, set the variable "
        "KUBELET_ROOT_DIR to that path in the Deployment longhorn-driver-deployer."};
  if (!is_on_embedded_runtime(at.subject)) return std::nullopt;
  const bool has_mount = !mounted_runtime_socket(at.pod, at.container).empty();
  // Chaos Mesh rejects container IDs that have the prefix of another runtime.
  if (has_phrase(at.error.line, runtime_socket_names) || has_phrase(at.error.line, ":// but got troupe:") ||
      (has_mount && has_phrase(at.error.line, "containerd|cri-o|cri.sock|docker.sock|container runtime")))
    return log_cause{codes::needs_containerd, no_runtime_socket, {}, !has_mount};
  return std::nullopt;
}

} // namespace troupe::policies::inspection
