#include "policies/apiserver/pod_security/checks.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::pod_security {

namespace {

/// Hosts that a probe or a lifecycle handler is sent to instead of the pod.
void collect_hosts(const json::object& container, api::path handler, sorted_names& out) {
  auto* action = api::object_at(container, handler);
  if (!action) return;
  for (auto way : {"httpGet", "tcpSocket"})
    if (auto host = api::string_at(*action, {way, "host"}); !host.empty()) out.emplace(host);
}

} // namespace

verdict host_namespaces(const subject& pod) {
  names set;
  for (auto field : {"hostNetwork", "hostPID", "hostIPC"})
    if (api::bool_at(pod.spec, {field})) set.push_back(fmt::format("{}=true", field));
  if (set.empty()) return {};
  return violation{"host namespaces", fmt::format("{}", fmt::join(set, ", "))};
}

verdict host_ports(const subject& pod) {
  names containers;
  sorted_names ports; // sorted as texts, as Kubernetes does
  pod.each_container([&](std::string_view name, const json::object& container) {
    auto* list = api::array_at(container, {"ports"});
    bool uses = false;
    if (list)
      for (auto& port : *list)
        if (auto number = api::int_at(port, {"hostPort"}); number != 0) {
          ports.insert(std::to_string(number));
          uses = true;
        }
    if (uses) containers.emplace_back(name);
  });
  if (containers.empty()) return {};
  return violation{"hostPort", fmt::format("{} {} {} {}", counted("container", "containers", containers),
                                           containers.size() == 1 ? "uses" : "use",
                                           ports.size() == 1 ? "hostPort" : "hostPorts", fmt::join(ports, ", "))};
}

verdict host_probes(const subject& pod) {
  sorted_names containers, hosts;
  pod.each_container([&](std::string_view name, const json::object& container) {
    sorted_names found;
    for (auto probe : {"livenessProbe", "readinessProbe", "startupProbe"})
      collect_hosts(container, {probe}, found);
    for (auto moment : {"postStart", "preStop"})
      collect_hosts(container, {"lifecycle", moment}, found);
    if (found.empty()) return;
    containers.emplace(name);
    hosts.merge(found);
  });
  if (containers.empty()) return {};
  names listed(containers.begin(), containers.end());
  return violation{
      "probe or lifecycle host",
      fmt::format("{} {} {} {}", counted("container", "containers", listed), listed.size() == 1 ? "uses" : "use",
                  hosts.size() == 1 ? "probe or lifecycle host" : "probe or lifecycle hosts", in_quotes(hosts))};
}

verdict windows_host_process(const subject& pod) {
  names containers;
  pod.each_container([&](std::string_view name, const json::object& container) {
    if (api::bool_at(container, {"securityContext", "windowsOptions", "hostProcess"})) containers.emplace_back(name);
  });
  auto who = setters(api::bool_at(pod.spec, {"securityContext", "windowsOptions", "hostProcess"}), containers);
  if (who.empty()) return {};
  return violation{"hostProcess", who + " must not set securityContext.windowsOptions.hostProcess=true"};
}

} // namespace troupe::policies::pod_security
