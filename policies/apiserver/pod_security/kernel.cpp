#include "policies/apiserver/pod_security/checks.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::pod_security {

namespace {

/// Sysctls that touch nothing outside the pod, with the minor version whose policy allows them first.
constexpr std::pair<std::string_view, int> safe_sysctls[] = {{"kernel.shm_rmid_forced", 0},
                                                             {"net.ipv4.ip_local_port_range", 0},
                                                             {"net.ipv4.tcp_syncookies", 0},
                                                             {"net.ipv4.ping_group_range", 0},
                                                             {"net.ipv4.ip_unprivileged_port_start", 0},
                                                             {"net.ipv4.ip_local_reserved_ports", 27},
                                                             {"net.ipv4.tcp_keepalive_time", 29},
                                                             {"net.ipv4.tcp_fin_timeout", 29},
                                                             {"net.ipv4.tcp_keepalive_intvl", 29},
                                                             {"net.ipv4.tcp_keepalive_probes", 29},
                                                             {"net.ipv4.tcp_rmem", 32},
                                                             {"net.ipv4.tcp_wmem", 32}};

verdict check_sysctls(const subject& pod, int version) {
  names forbidden;
  for (const auto sysctl : pod.spec.security_context().sysctls()) {
    const auto name = sysctl.name();
    bool safe = std::any_of(std::begin(safe_sysctls), std::end(safe_sysctls),
                            [&](auto& known) { return known.first == name && known.second <= version; });
    if (!safe) forbidden.emplace_back(name);
  }
  if (forbidden.empty()) return {};
  return violation{"forbidden sysctls", fmt::format("{}", fmt::join(forbidden, ", "))};
}

} // namespace

verdict proc_mount(const subject& pod) {
  sorted_names types;
  const auto containers = pod.containers_where([&](corev1::container container) {
    const auto type = container.security_context().proc_mount().value_or("Default");
    if (type != "Default") types.emplace(type);
    return type != "Default";
  });
  if (containers.empty()) return {};
  return violation{"procMount", fmt::format("{} must not set securityContext.procMount to {}",
                                            counted("container", "containers", containers), in_quotes(types))};
}

verdict proc_mount_35(const subject& pod) { return pod.own_users() ? verdict{} : proc_mount(pod); }

verdict sysctls(const subject& pod) { return check_sysctls(pod, 0); }
verdict sysctls_27(const subject& pod) { return check_sysctls(pod, 27); }
verdict sysctls_29(const subject& pod) { return check_sysctls(pod, 29); }
verdict sysctls_32(const subject& pod) { return check_sysctls(pod, 32); }

} // namespace troupe::policies::pod_security
