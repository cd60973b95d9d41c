#include "policies/apiserver/pod_security/checks.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::pod_security {

namespace {

/// Hosts that a probe or a lifecycle handler is sent to instead of the pod.
template <class Handler> bool collect_hosts(std::initializer_list<Handler> handlers, sorted_names& out) {
  bool found = false;
  for (const auto handler : handlers)
    for (const auto host : {handler.http_get().host(), handler.tcp_socket().host()})
      if (!host.empty()) {
        out.emplace(host);
        found = true;
      }
  return found;
}

} // namespace

verdict host_namespaces(const subject& pod) {
  names set;
  if (pod.spec.host_network()) set.emplace_back("hostNetwork=true");
  if (pod.spec.host_pid()) set.emplace_back("hostPID=true");
  if (pod.spec.host_ipc()) set.emplace_back("hostIPC=true");
  if (set.empty()) return {};
  return violation{"host namespaces", fmt::format("{}", fmt::join(set, ", "))};
}

verdict host_ports(const subject& pod) {
  sorted_names ports; // sorted as texts, as Kubernetes does
  const auto containers = pod.containers_where([&](corev1::container container) {
    bool uses = false;
    for (const auto port : container.ports())
      if (port.host_port() != 0) {
        ports.insert(std::to_string(port.host_port()));
        uses = true;
      }
    return uses;
  });
  if (containers.empty()) return {};
  return violation{"hostPort", fmt::format("{} {} {} {}", counted("container", "containers", containers),
                                           containers.size() == 1 ? "uses" : "use",
                                           ports.size() == 1 ? "hostPort" : "hostPorts", fmt::join(ports, ", "))};
}

verdict host_probes(const subject& pod) {
  sorted_names hosts;
  const auto found = pod.containers_where([&](corev1::container c) {
    const bool in_probes = collect_hosts({c.liveness_probe(), c.readiness_probe(), c.startup_probe()}, hosts);
    return collect_hosts({c.lifecycle().post_start(), c.lifecycle().pre_stop()}, hosts) || in_probes;
  });
  const sorted_names containers(found.begin(), found.end());
  if (containers.empty()) return {};
  names listed(containers.begin(), containers.end());
  return violation{
      "probe or lifecycle host",
      fmt::format("{} {} {} {}", counted("container", "containers", listed), listed.size() == 1 ? "uses" : "use",
                  hosts.size() == 1 ? "probe or lifecycle host" : "probe or lifecycle hosts", in_quotes(hosts))};
}

verdict windows_host_process(const subject& pod) {
  const auto is_host_process = [](auto holder) {
    return holder.security_context().windows_options().host_process().value_or(false);
  };
  auto who = setters(is_host_process(pod.spec), pod.containers_where(is_host_process));
  if (who.empty()) return {};
  return violation{"hostProcess", who + " must not set securityContext.windowsOptions.hostProcess=true"};
}

} // namespace troupe::policies::pod_security
