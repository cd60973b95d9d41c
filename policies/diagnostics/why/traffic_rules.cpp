#include "policies/api/documents/words.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/services/port_protocol.hpp"
#include "policies/api/views/discovery_v1.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/references.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include "policies/proxy/interface/routes.hpp"
#include "policies/proxy/interface/verdict.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

std::vector<corev1::container_port> ports_of(corev1::pod pod, std::string_view protocol = {}) {
  std::vector<corev1::container_port> out;
  for (const auto container : api::init_and_regular_containers(pod.spec()))
    for (const auto port : container.ports())
      if (protocol.empty() || services::port_protocol(port) == protocol) out.push_back(port);
  return out;
}

/// Names the pod whose labels differ least from the selector, which makes a typo visible.
std::string closest_pod_text(api::string_map selector, const std::vector<api::json::object>& pods) {
  std::optional<std::pair<std::size_t, std::string>> best;
  for (const corev1::pod pod : pods) {
    if (pod.labels().empty()) continue;
    std::size_t distance = 0;
    std::set<std::string> labels;
    for (const auto& [key, value] : selector) {
      std::set<std::pair<std::size_t, std::string>> candidates;
      for (const auto& [own_key, own_value] : pod.labels())
        candidates.emplace(documents::edit_distance(key, own_key) + documents::edit_distance(value, own_value),
                           fmt::format("{}={}", own_key, own_value));
      const auto same_key = pod.labels().find(key);
      distance += candidates.begin()->first;
      labels.insert(same_key ? fmt::format("{}={}", key, *same_key) : candidates.begin()->second);
    }
    if (!best || distance < best->first)
      best = {distance, fmt::format("; the closest is pod/{} with {}", pod.name(), text::join(labels, ","))};
  }
  return best ? best->second : "";
}

/// Returns false if the listeners of all pods are unknown.
bool check_listeners(findings& out, corev1::service_port port) {
  const auto ports = corev1::service(out.subject.object).spec().ports();
  bool checked = false;
  for (const auto& pod : out.subject.below) {
    const auto target = target_port_of(port, pod.object);
    if (!pod.listeners || !target || !api::is_pod_ready(pod.object)) continue;
    checked = true;
    const auto problem = listener_problem(pod, *target);
    if (!problem) continue;
    // Many charts publish the ports of features that are turned off.
    const bool serves_another = std::ranges::any_of(ports, [&](corev1::service_port other) {
      const auto number = target_port_of(other, pod.object);
      return number && (services::port_protocol(other) != "TCP" || !listener_problem(pod, *number));
    });
    // A headless Service often exists only for its DNS records.
    const bool is_for_dns = corev1::service(out.subject.object).spec().cluster_ip() == "None" && pod.listeners->empty();
    out.add(out.sockets(pod),
            (serves_another || is_for_dns) && problem->code == codes::not_listening ? codes::unused_port
                                                                                    : problem->code,
            problem->text);
    break;
  }
  return checked;
}

void check_target_port(findings& out, corev1::service_port port) {
  const auto protocol = services::port_protocol(port);
  if (protocol == "TCP" && check_listeners(out, port)) return;
  std::set<std::string> declared;
  for (const corev1::pod pod : out.subject.children) {
    const auto target = target_port_of(port, pod);
    for (const auto each : ports_of(pod)) {
      if (target == each.container_port_() && services::port_protocol(each) == protocol) return;
      declared.insert(fmt::format("{}/{}", each.container_port_(), services::port_protocol(each)));
    }
  }
  const auto listens_on_tcp = [&](const evidence& pod) {
    return pod.listeners && !listener_problem(pod, target_port_of(port, pod.object).value_or(0));
  };
  if (protocol != "TCP" && corev1::service(out.subject.object).spec().ports().size() == 1 &&
      std::ranges::any_of(out.subject.below, listens_on_tcp))
    out.add(out.spec("the open sockets of its pods"), codes::wrong_protocol,
            fmt::format("its port {} uses {}, but its pods listen on TCP and declare no such {} port", port.port(),
                        protocol, protocol));
  else if (port.target_port().is_string())
    out.add(
        out.spec("those of its pods"), codes::no_target_port,
        fmt::format("none of the pods that it selects has a {} port named {}", protocol, port.target_port().string()));
  else if (!declared.empty())
    out.add_detailed(out.spec("those of its pods"), codes::undeclared_target_port, harmless,
                     fmt::format("its port {} forwards to {}/{}, but its pods declare only {}", port.port(),
                                 target_port_of(port, {}).value_or(0), protocol, text::join(declared, ", ")));
}

void check_isolation(findings& out, corev1::service_port port) {
  const auto transport = network_policy::protocol_of(services::port_protocol(port));
  for (const corev1::pod pod : out.subject.children) {
    const auto target = target_port_of(port, pod);
    if (!target || !api::is_pod_ready(pod)) continue;
    const auto denying =
        network_policy::policies_denying_all({pod, transport, *target}, out.subject.policies, out.subject.pods);
    if (denying.empty()) continue;
    return out.add(out.spec("the NetworkPolicies"), codes::isolated,
                   fmt::format("no pod may connect to port {} of pod/{}, because of the NetworkPolicy {}", *target,
                               pod.name(), text::join(denying, ", ")));
  }
}

void check_manual_endpoints(findings& out) {
  const auto& slices = out.subject.children;
  if (out.subject.unreadable.contains("endpointslices")) return;
  if (std::ranges::all_of(slices, [](discoveryv1::endpoint_slice slice) { return slice.endpoints().empty(); }))
    return out.add_detailed(out.current("EndpointSlices"), codes::no_endpoints, details::no_selector,
                            "it has no selector, and no endpoints have been created for it");
  const auto spec = corev1::service(out.subject.object).spec();
  std::set<std::string_view> names;
  for (const discoveryv1::endpoint_slice slice : slices)
    for (const auto port : slice.ports())
      names.insert(api::string_at(port.document(), {"name"}));
  if (spec.cluster_ip() != "None" && !spec.ports().empty() &&
      std::ranges::none_of(spec.ports(), [&](auto port) { return names.contains(port.name()); }))
    out.add(out.current("EndpointSlices"), codes::endpoint_port_mismatch,
            fmt::format(R"(its endpoints have no port named "{}")", spec.ports()[0].name()));
}

void report_unmatched_selector(findings& out) {
  const corev1::service service = out.subject.object;
  auto message = fmt::format("no pod in its namespace has the labels {}{}", selector_text(service),
                             closest_pod_text(service.spec().selector(), out.subject.pods));
  const auto& elsewhere = out.subject.referenced;
  if (!elsewhere.empty())
    message += fmt::format("; {} in the namespace {} has them", name_of(elsewhere[0]), corev1::pod(elsewhere[0]).ns());
  out.add_detailed(out.spec("the labels of the pods"), codes::no_endpoints,
                   elsewhere.empty() ? details::no_matching_pod : details::other_namespace, std::move(message));
}

void check_owners(findings& out) {
  std::set<std::string> owners;
  for (const corev1::pod pod : out.subject.children)
    for (const auto owner : pod.metadata().owner_references()) {
      // The ReplicaSets of a Deployment differ only in their suffix.
      const auto end = pod.labels().contains("pod-template-hash") ? owner.name().rfind('-') : std::string_view::npos;
      if (api::is_pod_ready(pod)) owners.emplace(owner.name().substr(0, end));
    }
  if (owners.size() > 1)
    out.add(out.current("pods"), codes::several_workloads,
            "it selects the pods of several workloads: " + text::join(owners, ", "));
}

/// The built-in proxy runs on the nodes' own network, which no selector matches.
void check_proxy_access(findings& out, networkingv1::ingress_service_backend backend) {
  for (const auto& each : out.subject.below) {
    const corev1::service service = each.object;
    if (known_kind(each.object) != "Service" || service.name() != backend.name()) continue;
    const auto port = service.spec().ports().find_if([&](auto candidate) {
      return backend.port().name().empty() ? candidate.port() == backend.port().number()
                                           : candidate.name() == backend.port().name();
    });
    for (const corev1::pod pod : each.children) {
      const auto target = target_port_of(port, pod);
      if (!port || !target || !api::is_pod_ready(pod)) continue;
      const auto denying = network_policy::policies_denying_nodes({.pod = pod, .number = *target}, each.policies);
      if (denying.empty()) continue;
      return out.add(out.spec("the NetworkPolicies"), codes::proxy_denied,
                     fmt::format("the NetworkPolicy {} blocks the proxies on other nodes from port {} of pod/{}",
                                 text::join(denying, ", "), *target, pod.name()));
    }
  }
}

void check_path_types(findings& out) {
  const networkingv1::ingress ingress = out.subject.object;
  // Some controllers have annotations that turn all paths into regular expressions.
  for (const auto& [key, value] : ingress.annotations())
    if (key.ends_with("regex") || key.ends_with("rewrite-target")) return;
  for (const auto rule : ingress.spec().rules())
    for (const auto each : rule.http().paths()) {
      const auto type = api::string_at(each.document(), {"pathType"});
      if (type != "ImplementationSpecific" && each.path().find_first_of("*(") != std::string_view::npos)
        out.add(out.spec(), codes::literal_path,
                fmt::format("pathType {} does not treat its path {} as a pattern", type, each.path()));
      else if (type == "Exact" && rule.http().paths().size() == 1)
        out.add_detailed(out.spec(), codes::literal_path, harmless,
                         fmt::format("pathType Exact matches only {}, and no path below it", each.path()));
    }
}

void check_nested_conditions(findings& out, const api::json::object& status, std::string_view part,
                             std::string_view name) {
  for (const auto condition : api::list_view<metav1::condition>(api::find(status, {"conditions"})))
    if (health::reports_failure(condition)) out.add(condition, fmt::format("{} {}: ", part, name));
}

} // namespace

std::optional<std::int64_t> target_port_of(corev1::service_port port, corev1::pod pod) {
  const auto target = port.target_port();
  if (!target.is_string()) return target.number() != 0 ? target.number() : port.port();
  for (const auto each : ports_of(pod, services::port_protocol(port)))
    if (each.name() == target.string()) return each.container_port_();
  return std::nullopt;
}

std::optional<conclusion> listener_problem(const evidence& pod, std::int64_t port) {
  if (!pod.listeners) return std::nullopt;
  const auto name = name_of(pod.object);
  conclusion out{codes::not_listening, fmt::format("{} does not listen on port {}; it listens on {}", name, port,
                                                   or_default(text::join(*pod.listeners, ", "), "no TCP port"))};
  for (const auto& address : *pod.listeners) {
    if (!address.ends_with(fmt::format(":{}", port))) continue;
    if (!address.starts_with("127.") && !address.starts_with("[::1]")) return std::nullopt;
    out = {codes::listens_on_loopback, fmt::format("{} listens only on {}", name, address)};
  }
  return out;
}

bool is_selected(corev1::pod pod, std::span<const api::json::object> services) {
  return std::ranges::any_of(services, [&](corev1::service each) {
    return !each.spec().selector().empty() &&
           api::label_selector::from_labels(each.spec().selector()).matches(pod.labels());
  });
}

const evidence* find_service(const evidence& e, std::string_view ns, std::string_view name) {
  for (const auto& each : e.below)
    if (const corev1::service service = each.object;
        known_kind(each.object) == "Service" && service.name() == name && service.ns() == ns)
      return &each;
  return nullptr;
}

void check_service_port(findings& out, const evidence& service, std::string_view name, std::int64_t number,
                        std::string_view detail, std::string_view prefix) {
  const auto spec = corev1::service(service.object).spec();
  if (spec.type() == "ExternalName") return;
  const auto used =
      spec.ports().find_if([&](auto each) { return name.empty() ? each.port() == number : each.name() == name; });
  if (!used) {
    std::vector<std::string> ports;
    for (const auto port : spec.ports())
      ports.push_back(port.name().empty() ? std::to_string(port.port())
                                          : fmt::format("{} ({})", port.port(), port.name()));
    return out.add_detailed(out.spec("that of " + name_of(service.object)), codes::service_port_not_found, detail,
                            fmt::format("{}{} has no port {}; it has {}", prefix, name_of(service.object),
                                        name.empty() ? std::to_string(number) : std::string(name),
                                        or_default(text::join(ports, ", "), "none")));
  }
  // The Service's own rules tolerate a closed port if it has others.
  if (spec.ports().size() == 1 || services::port_protocol(used) != "TCP") return;
  for (const auto& pod : service.below)
    if (const auto target = target_port_of(used, pod.object); target && api::is_pod_ready(pod.object))
      if (const auto refusal = listener_problem(pod, *target))
        return out.add_detailed(out.sockets(pod), refusal->code, detail, fmt::format("{}{}", prefix, refusal->text));
}

void check_service(findings& out) {
  const corev1::service service = out.subject.object;
  const auto spec = service.spec();
  const auto& backends = out.subject.children;
  if (spec.type() == "ExternalName") {
    if (text::parse_ip(spec.external_name()))
      out.add(out.spec(), codes::external_name_is_address,
              fmt::format("clients look up {} as a DNS name", spec.external_name()));
    return;
  }
  if (spec.selector().empty()) {
    // The Service of a Gateway needs no endpoints.
    if (!service.labels().contains(services::node_proxy_label)) check_manual_endpoints(out);
  } else if (backends.empty()) {
    if (!out.subject.unreadable.contains("pods")) report_unmatched_selector(out);
  } else {
    if (!spec.publish_not_ready_addresses() && std::ranges::none_of(backends, api::is_pod_ready))
      out.add(out.current("pods"), codes::no_endpoints,
              fmt::format("none of the {} pods that it selects is ready", backends.size()));
    for (const auto port : spec.ports()) {
      check_target_port(out, port);
      check_isolation(out, port);
    }
    check_owners(out);
  }
  if (spec.type() == "LoadBalancer" && service.status().load_balancer().ingress().empty())
    out.add(out.status(), codes::no_address,
            "no load balancer has assigned it an address; 'troupe component list' shows whether the "
            "built-in one is disabled");
  if (out.has_problem()) out.add_warning();
}

void check_ingress(findings& out) {
  const networkingv1::ingress ingress = out.subject.object;
  const auto name = ingress.spec().ingress_class_name().value_or(ingress.annotations()["kubernetes.io/ingress.class"]);
  if (ingress.status().load_balancer().ingress().empty())
    out.add(out.status(), codes::no_address,
            fmt::format("no controller for {} has given it an address; 'kubectl get ingressclass' lists the classes",
                        name.empty() ? "the default class" : fmt::format("the class {}", name)));
  check_path_types(out);
  const bool has_several_proxies =
      (name.empty() || name == "troupe") && ingress.status().load_balancer().ingress().size() > 1;
  for (const auto backend : backends_of(ingress)) {
    if (const auto* service = find_service(out.subject, ingress.ns(), backend.name()))
      check_service_port(out, *service, backend.port().name(), backend.port().number());
    if (has_several_proxies) check_proxy_access(out, backend);
  }
  // The rules have checked the current state of these, and an event outlives its cause.
  std::vector<std::string_view> checked;
  if (!out.subject.unreadable.contains("services")) checked = {"ServiceNotFound", codes::service_port_not_found};
  if (!out.subject.unreadable.contains("secrets")) checked.emplace_back("SecretNotFound");
  const auto rejects_current_secret = [&](corev1::event event) {
    return event.reason() == codes::invalid_certificate &&
           std::ranges::all_of(out.subject.referenced,
                               [&](const auto& each) { return last_write(each) <= last_seen(event); });
  };
  if (std::ranges::none_of(out.subject.events, rejects_current_secret))
    checked.emplace_back(codes::invalid_certificate);
  out.add_warning(checked);
}

void check_route(findings& out) {
  const auto& route = out.subject.object;
  const api::list_view<api::view> parents = api::find(route, {"status", "parents"});
  if (parents.empty()) out.add(out.status(), codes::not_attached, "no Gateway controller has accepted it");
  for (const auto parent : parents)
    check_nested_conditions(out, parent.document(), "parent", api::string_at(parent.document(), {"parentRef", "name"}));
  for (const auto* backend : backends_of_route(route))
    if (const auto port = api::int_at(*backend, {"port"}))
      if (const auto* service =
              find_service(out.subject, api::string_at(*backend, {"namespace"}, api::object_view(route).ns()),
                           api::string_at(*backend, {"name"})))
        check_service_port(out, *service, {}, port);
}

void check_gateway(findings& out) {
  // The CRD's default status has these conditions until a controller takes the Gateway.
  out.add_condition("Accepted", "Unknown");
  check_status(out);
  for (const auto listener : api::list_view<api::view>(api::find(out.subject.object, {"status", "listeners"})))
    check_nested_conditions(out, listener.document(), "listener", api::string_at(listener.document(), {"name"}));
}

void check_network_policy(findings& out) {
  const auto selector =
      api::label_selector::from(networkingv1::network_policy(out.subject.object).spec().pod_selector());
  if (!selector || selector->requirements().empty() || out.subject.unreadable.contains("pods")) return;
  if (std::ranges::none_of(out.subject.pods, [&](corev1::pod pod) { return selector->matches(pod.labels()); }))
    out.add(out.spec("the labels of the pods"), codes::selects_no_pod,
            fmt::format("its podSelector, {}, matches no pod, so it has no effect", selector->text()));
}

} // namespace troupe::policies::inspection
