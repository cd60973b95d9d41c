#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>
#include <vector>

/// Which kernel settings pods may have on a node (the kubelet's allow list).
namespace troupe::policies::node {

/// "net.ipv4.tcp_syncookies" for "net/ipv4/tcp_syncookies", as sysctl(8) reads names.
[[nodiscard]] std::string sysctl_name(std::string_view text);

/// "kernel.msg*,net.core.somaxconn" as its parts. The error says which of them is no pattern, or belongs to no
/// namespace that a pod has of its own.
[[nodiscard]] error_or<std::vector<std::string>> sysctl_patterns(std::string_view list);

/// Why the pod's sysctls are refused; empty if they are not. Without leave are those that Kubernetes calls safe and the
/// kernel (its release, "6.1.0-13"; empty: any) has for each pod. `allowed` are patterns of others.
[[nodiscard]] std::string sysctl_complaint(corev1::pod pod, std::string_view kernel,
                                           const std::vector<std::string>& allowed);

} // namespace troupe::policies::node
