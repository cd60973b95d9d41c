#include "policies/kubelet/pod/admission.hpp"
#include "policies/kubelet/pod/pod_network.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/kubelet/pod/sysctl.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

std::string profile_text(const api::json::object& profile) {
  auto type = api::string_at(profile, {"type"});
  if (type == "Localhost") return fmt::format("localhost/{}", api::string_at(profile, {"localhostProfile"}));
  return type == "RuntimeDefault" ? "runtime/default" : "unconfined";
}

/// Each host port is three iptables rules, and every new connection to the node is compared with them.
constexpr std::size_t host_ports_max = 1'000;

std::string host_port_error(const api::object& pod, const node_abilities& node) {
  const auto ports = host_ports(pod);
  if (ports.size() > host_ports_max)
    return fmt::format("the pod has {} host ports, and the limit is {}; use hostNetwork instead", ports.size(),
                       host_ports_max);
  for (auto& port : ports) {
    const bool tcp = port.proto == oci::protocol::tcp;
    auto& taken = tcp ? node.own_tcp_ports : node.own_udp_ports;
    if (port.proto != oci::protocol::sctp && std::ranges::find(taken, port.host_port) != taken.end())
      return fmt::format("hostPort {}/{} is in use by the cluster itself; choose another port", port.host_port,
                         tcp ? "TCP" : "UDP");
  }
  return {};
}

} // namespace

std::string app_armor_profile(const api::object& pod, const api::json::object& container) {
  if (auto* own = api::object_at(container, {"securityContext", "appArmorProfile"})) return profile_text(*own);
  auto key = fmt::format("container.apparmor.security.beta.kubernetes.io/{}", api::string_at(container, {"name"}));
  if (auto* noted = pod.annotations().if_contains(key); noted && noted->is_string())
    return std::string(noted->get_string());
  if (auto* of_pod = api::object_at(pod.spec(), {"securityContext", "appArmorProfile"})) return profile_text(*of_pod);
  return {};
}

std::optional<refusal> refuse(const api::object& pod, const node_abilities& node) {
  if (api::string_at(pod.spec(), {"os", "name"}, "linux") != "linux")
    return refusal{"PodOSNotSupported", "Failed to admit pod as the OS field doesn't match node OS"};
  if (auto why = sysctl_complaint(pod, node.kernel, node.unsafe_sysctls); !why.empty())
    return refusal{"SysctlForbidden", std::move(why)};
  auto all = containers_of(pod);
  bool armored = std::any_of(all.begin(), all.end(), [&](auto& c) {
    auto profile = app_armor_profile(pod, *c.spec);
    return !profile.empty() && profile != "unconfined";
  });
  if (armored && !node.app_armor)
    return refusal{"AppArmor", "Cannot enforce AppArmor: AppArmor is not enabled on the host"};
  return std::nullopt;
}

std::string sandbox_complaint(const api::object& pod, const node_abilities& node) {
  if (auto error = host_port_error(pod, node); !error.empty()) return error;
  if (node.user_namespaces || api::bool_at(pod.spec(), {"hostUsers"}, true)) return {};
  return "can't set `spec.hostUsers: false`, runtime does not support user namespaces";
}

} // namespace troupe::policies::node
