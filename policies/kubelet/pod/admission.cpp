#include "policies/kubelet/pod/admission.hpp"
#include "policies/api/services/host_ports.hpp"
#include "policies/kubelet/pod/pod_network.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include <algorithm>
#include <fmt/format.h>

// Three checks of Kubernetes can never reject a pod here: pod features (pod-level resources are always on), declared
// features (`RestartAllContainers` is always on, and validation forbids `hostNetwork` with `hostUsers: false`) and
// topology (the policy is `none`).

namespace troupe::policies::node {

namespace {

std::string profile_text(corev1::app_armor_profile profile) {
  auto type = profile.type();
  if (type == "Localhost") return fmt::format("localhost/{}", profile.localhost_profile().value_or(""));
  return type == "RuntimeDefault" ? "runtime/default" : "unconfined";
}

/// Each host port is three iptables rules, and every new connection to the node is compared with them.
constexpr std::size_t host_ports_max = 1'000;

error_or<> check_node_host_ports(corev1::pod pod, const node_abilities& node) {
  const auto ports = host_ports(pod);
  if (ports.size() > host_ports_max)
    return failure(fmt::format("the pod has {} host ports, and the limit is {}; use hostNetwork instead", ports.size(),
                               host_ports_max));
  for (auto& port : ports) {
    const bool tcp = port.proto == oci::protocol::tcp;
    auto use = tcp ? services::host_port_use(port.host_port, node.own_tcp_ports) : std::string_view();
    if (port.proto == oci::protocol::udp && std::ranges::count(node.own_udp_ports, port.host_port) > 0)
      use = "is in use by the cluster itself";
    if (!use.empty())
      return failure(fmt::format("hostPort {}/{} {}; choose another port", port.host_port, tcp ? "TCP" : "UDP", use));
  }
  return {};
}

} // namespace

std::string app_armor_profile(corev1::pod pod, corev1::container container) {
  if (const auto own = container.security_context().app_armor_profile()) return profile_text(own);
  auto key = fmt::format("container.apparmor.security.beta.kubernetes.io/{}", container.name());
  if (const auto annotated = pod.annotations().find(key)) return std::string(*annotated);
  if (const auto of_pod = pod.spec().security_context().app_armor_profile()) return profile_text(of_pod);
  return {};
}

std::optional<refusal> refuse(corev1::pod pod, const node_abilities& node) {
  if (pod.labels().find("kubernetes.io/os").value_or("linux") != "linux")
    return refusal{"PodOSSelectorNodeLabelDoesNotMatch",
                   "Failed to admit pod as the `kubernetes.io/os` label doesn't match node label"};
  if (const auto os = pod.spec().os(); os && os.name() != "linux")
    return refusal{"PodOSNotSupported", "Failed to admit pod as the OS field doesn't match node OS"};
  if (!node.groups_policy && pod.spec().security_context().supplemental_groups_policy() == "Strict")
    return refusal{"SupplementalGroupsPolicyNotSupported",
                   "SupplementalGroupsPolicy=Strict is not supported in this node"};
  if (auto valid = check_allowed_sysctls(pod, node.kernel, node.unsafe_sysctls); !valid)
    return refusal{"SysctlForbidden", valid.error().message()};
  auto all = containers_of(pod);
  bool armored = std::any_of(all.begin(), all.end(), [&](auto& c) {
    auto profile = app_armor_profile(pod, c.spec);
    return !profile.empty() && profile != "unconfined";
  });
  if (armored && !node.app_armor)
    return refusal{"AppArmor", "Cannot enforce AppArmor: AppArmor is not enabled on the host"};
  return std::nullopt;
}

std::uint16_t ingress_port_taken_by(corev1::pod pod, const std::set<std::uint16_t>& ingress_ports) {
  if (ingress_ports.empty()) return 0;
  for (const auto& port : host_ports(pod))
    if (port.proto == oci::protocol::tcp && ingress_ports.contains(port.host_port)) return port.host_port;
  return 0;
}

error_or<> check_sandbox_support(corev1::pod pod, const node_abilities& node) {
  if (auto valid = check_node_host_ports(pod, node); !valid) return valid;
  if (node.user_namespaces || pod.spec().host_users().value_or(true)) return {};
  return failure("can't set `spec.hostUsers: false`, runtime does not support user namespaces");
}

} // namespace troupe::policies::node
