#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/text/error.hpp"
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::node {

/// What pods may ask of a node that not every node has or gives.
struct node_abilities {
  std::string kernel;                      ///< its release; empty: any
  std::vector<std::string> unsafe_sysctls; ///< patterns of those that pods may set beside the safe ones
  bool app_armor = true;                   ///< the kernel enforces AppArmor profiles
  bool user_namespaces = true;             ///< the runtime can give a pod users of its own
  /// The ports on which the node itself listens. A `hostPort` would take their traffic.
  std::vector<std::uint16_t> own_tcp_ports{}, own_udp_ports{};
  bool groups_policy = true; ///< The runtime supports `supplementalGroupsPolicy: Strict`.
};

/// Why a node does not take a pod: the reason and message of its status and event.
struct refusal {
  std::string reason, message;
};

/// Whether the node can give a pod that it has not run yet what the pod's security settings ask for. What is refused
/// here never starts; what differs from container to container is found when they are made.
[[nodiscard]] std::optional<refusal> refuse(corev1::pod pod, const node_abilities& node);

/// Fails if the node cannot create a sandbox for the pod. The kubelet retries, as in Kubernetes.
[[nodiscard]] error_or<> check_sandbox_support(corev1::pod pod, const node_abilities& node);

/// Returns which of the ports on which the node serves Ingresses the pod has as a `hostPort`, or 0.
[[nodiscard]] std::uint16_t ingress_port_taken_by(corev1::pod pod, const std::set<std::uint16_t>& ingress_ports);

/// The AppArmor profile of a container: "" for none asked for, "unconfined", "runtime/default" or "localhost/" and a
/// name. The container's field goes first, then its annotation, then the pod's field.
[[nodiscard]] std::string app_armor_profile(corev1::pod pod, corev1::container container);

// Which kernel settings pods may have on a node (the kubelet's allow list).

/// "net.ipv4.tcp_syncookies" for "net/ipv4/tcp_syncookies", as sysctl(8) reads names.
[[nodiscard]] std::string sysctl_name(std::string_view text);

/// "kernel.msg*,net.core.somaxconn" as its parts. The error says which of them is no pattern, or belongs to no
/// namespace that a pod has of its own.
[[nodiscard]] error_or<std::vector<std::string>> sysctl_patterns(std::string_view list);

/// Fails if the pod has a forbidden sysctl. It may always set those that Kubernetes calls safe and the
/// kernel (its release, "6.1.0-13"; empty: any) has for each pod. `allowed` are patterns of others.
[[nodiscard]] error_or<> check_allowed_sysctls(corev1::pod pod, std::string_view kernel,
                                               const std::vector<std::string>& allowed);

} // namespace troupe::policies::node
