#include "policies/apiserver/registry/common/network_limits.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/core/service/service.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::validation {

namespace {

void check_type(report& out, const json::object& spec) {
  auto type = api::string_at(spec, {"type"});
  auto addresses = spec_at / "clusterIPs";
  bool headless = api::string_at(spec, {"clusterIP"}) == "None";
  if (headless && (type == "LoadBalancer" || type == "NodePort"))
    out.invalid(addresses[0], "None", fmt::format("may not be set to 'None' for {} services", type));
  if (type == "ExternalName") {
    constexpr std::string_view why = "may not be set for ExternalName services";
    for (auto name : {"clusterIPs", "ipFamilies"})
      if (has_items(spec, {name})) out.forbidden(spec_at / name, why);
    if (!absent(spec, "ipFamilyPolicy")) out.forbidden(spec_at / "ipFamilyPolicy", why);
    auto name = api::string_at(spec, {"externalName"});
    if (name.ends_with('.')) name.remove_suffix(1);
    check_required_name(out, spec_at / "externalName", name, is_dns_subdomain);
  }
}

void check_port(report& out, const field_path& at, const json::object& port, bool named,
                std::set<std::string_view>& names) {
  auto name = api::string_at(port, {"name"});
  if (named && name.empty())
    out.required(at / "name");
  else if (!name.empty()) {
    out.invalid(at / "name", name, is_dns_label(name));
    if (!names.insert(name).second) out.duplicate(at / "name", name);
  }
  auto number = api::int_at(port, {"port"});
  out.invalid(at / "port", number, is_port_number(number));
  check_one_of(out, at / "protocol", api::string_at(port, {"protocol"}), {"SCTP", "TCP", "UDP"});
  check_port_reference(out, at / "targetPort", port.if_contains("targetPort"));
  check_name_if_present(out, at, port, "appProtocol", is_qualified_name);
}

void check_ports(report& out, const json::object& spec) {
  auto* ports = api::array_at(spec, {"ports"});
  std::set<std::string_view> names;
  for (const auto& [at, port] : objects_in(spec_at / "ports", ports))
    check_port(out, at, port, ports->size() > 1, names);
}

bool needs_ports(const json::object& spec) {
  return !has_items(spec, {"ports"}) && api::string_at(spec, {"clusterIP"}) != "None" &&
         api::string_at(spec, {"type"}) != "ExternalName";
}

/// What one port may not have beside the others, and by the type of the service.
void check_port_sets(report& out, const json::object& spec) {
  auto list = spec_at / "ports";
  auto* ports = api::array_at(spec, {"ports"});
  std::set<std::pair<std::string_view, std::int64_t>> node_ports, numbers;
  if (api::string_at(spec, {"type"}) == "ClusterIP")
    for (const auto& [at, port] : objects_in(list, ports))
      if (api::int_at(port, {"nodePort"}) != 0)
        out.forbidden(at / "nodePort", "may not be used when `type` is 'ClusterIP'");
  for (const auto& [at, port] : objects_in(list, ports))
    if (auto node = api::int_at(port, {"nodePort"});
        node != 0 && !node_ports.emplace(api::string_at(port, {"protocol"}), node).second)
      out.duplicate_shown(at / "nodePort", std::to_string(node));
  for (const auto& [port_at, port] : objects_in(list, ports)) {
    auto protocol = api::string_at(port, {"protocol"});
    auto number = api::int_at(port, {"port"});
    if (!numbers.emplace(protocol, number).second)
      out.duplicate_shown(port_at, fmt::format("{{\"Name\":\"\",\"Protocol\":{},\"AppProtocol\":null,\"Port\":{},"
                                               "\"TargetPort\":0,\"NodePort\":0}}",
                                               shown(protocol), number));
  }
}

void check_affinity(report& out, const json::object& spec) {
  auto affinity = api::string_at(spec, {"sessionAffinity"});
  check_one_of(out, spec_at / "sessionAffinity", affinity, {"ClientIP", "None"});
  auto at = spec_at / "sessionAffinityConfig";
  auto* config = api::object_at(spec, {"sessionAffinityConfig"});
  if (affinity == "None" && config) out.forbidden(at, "must not be set when session affinity is None");
  if (affinity != "ClientIP") return;
  auto client = at / "clientIP";
  constexpr std::int64_t seconds_max = 86400;
  if (!config) return out.required(at, "when session affinity type is ClientIP");
  if (!api::object_at(*config, {"clientIP"})) return out.required(client, "when session affinity type is ClientIP");
  if (!api::find(*config, {"clientIP", "timeoutSeconds"}))
    return out.required(client / "timeoutSeconds", "when session affinity type is ClientIP");
  if (auto seconds = api::int_at(*config, {"clientIP", "timeoutSeconds"}); seconds <= 0 || seconds > seconds_max)
    out.invalid(client / "timeoutSeconds", seconds,
                fmt::format("must be greater than 0 and less than {}", seconds_max));
}

void check_source_ranges(report& out, const json::object& body, const json::object& spec) {
  bool balanced = api::string_at(spec, {"type"}) == "LoadBalancer";
  constexpr std::string_view why = "may only be used when `type` is 'LoadBalancer'",
                             key = "service.beta.kubernetes.io/load-balancer-source-ranges";
  auto at = spec_at / "LoadBalancerSourceRanges";
  auto* ranges = api::array_at(spec, {"loadBalancerSourceRanges"});
  constexpr field_path annotations("metadata.annotations");
  if (ranges && !ranges->empty()) {
    if (!balanced) out.forbidden(at, why);
    for (const auto& [range_at, padded] : strings_in(at, ranges)) {
      const auto range = troupe::text::trim(padded, " ");
      out.invalid_if_new(range_at, range, is_cidr(range));
    }
  } else if (auto* text = api::find(body, {"metadata", "annotations", key}); text && text->is_string()) {
    if (!balanced) out.forbidden(annotations.key(key), why);
    if (out.was_there(text->get_string())) return;
    for (std::string_view rest = text->get_string(); !rest.empty();) {
      const auto range = troupe::text::trim(troupe::text::take_until(rest, ','), " ");
      out.invalid(annotations.key(key), range, is_cidr(range));
    }
  }
}

bool needs_health_check(const json::object& spec) {
  return api::string_at(spec, {"type"}) == "LoadBalancer" && api::string_at(spec, {"externalTrafficPolicy"}) == "Local";
}

void check_traffic(report& out, const json::object& spec) {
  auto type = api::string_at(spec, {"type"}), policy = api::string_at(spec, {"externalTrafficPolicy"});
  bool reachable =
      type == "LoadBalancer" || type == "NodePort" || (type == "ClusterIP" && has_items(spec, {"externalIPs"}));
  if (reachable)
    check_one_of(out, spec_at / "externalTrafficPolicy", policy, {"Cluster", "Local"});
  else if (!policy.empty())
    out.invalid(spec_at / "externalTrafficPolicy", policy, "may only be set for externally-accessible services");
  auto health = api::int_at(spec, {"healthCheckNodePort"});
  if (!needs_health_check(spec)) {
    if (health != 0)
      out.invalid(spec_at / "healthCheckNodePort", health,
                  "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'");
  } else if (health == 0) {
    out.required(spec_at / "healthCheckNodePort");
  } else {
    out.invalid(spec_at / "healthCheckNodePort", health, is_port_number(health));
  }
  if (type == "ClusterIP" || type == "NodePort" || type == "LoadBalancer")
    if (absent(spec, "internalTrafficPolicy")) out.required(spec_at / "internalTrafficPolicy");
  check_optional_one_of(out, spec_at, spec, "internalTrafficPolicy", {"Cluster", "Local"});
  check_optional_one_of(out, spec_at, spec, "trafficDistribution", {"PreferClose", "PreferSameZone", "PreferSameNode"});
}

void check_balancer(report& out, const json::object& spec) {
  bool balanced = api::string_at(spec, {"type"}) == "LoadBalancer";
  constexpr std::string_view why = "may only be used when `type` is 'LoadBalancer'",
                             ports = "allocateLoadBalancerNodePorts";
  if (!absent(spec, ports) && !balanced) out.forbidden(spec_at / ports, why);
  if (absent(spec, ports) && balanced) out.required(field_path(ports));
  if (absent(spec, "loadBalancerClass")) return;
  auto name = api::string_at(spec, {"loadBalancerClass"});
  out.invalid(spec_at / "loadBalancerClass", name, is_qualified_name(name));
  if (!balanced) out.forbidden(spec_at / "loadBalancerClass", why);
}

} // namespace

void check_service(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  if (needs_ports(spec)) out.required(spec_at / "ports");
  check_type(out, spec);
  check_ports(out, spec);
  check_labels(out, spec_at / "selector", api::object_at(spec, {"selector"}));
  check_affinity(out, spec);
  check_service_addresses(out, spec);
  for (const auto& [at, ip] : strings_in(spec_at, spec, "externalIPs")) {
    auto wrong = is_ip(ip);
    out.invalid_if_new(at, ip, wrong);
    if (wrong.empty() || out.was_there(ip)) check_ordinary_ip(out, at, ip);
  }
  check_one_of(out, spec_at / "type", api::string_at(spec, {"type"}),
               {"ClusterIP", "ExternalName", "LoadBalancer", "NodePort"});
  check_port_sets(out, spec);
  check_source_ranges(out, body, spec);
  check_balancer(out, spec);
  check_traffic(out, spec);
  check_service_size(out, body);
}

void check_service_update(report& out, const json::object& body, const json::object& old) {
  auto *spec = api::object_at(body, {"spec"}), *before = api::object_at(old, {"spec"});
  if (!spec || !before) return;
  check_address_changes(out, *spec, *before);
  bool balanced =
      api::string_at(*spec, {"type"}) == "LoadBalancer" && api::string_at(*before, {"type"}) == "LoadBalancer";
  auto now = api::string_at(*spec, {"loadBalancerClass"}), was = api::string_at(*before, {"loadBalancerClass"});
  if (balanced && now != was)
    out.invalid(spec_at / "loadBalancerClass", spec->if_contains("loadBalancerClass"), "may not change once set");
  if (needs_health_check(*spec) && needs_health_check(*before) &&
      api::int_at(*spec, {"healthCheckNodePort"}) != api::int_at(*before, {"healthCheckNodePort"}))
    out.forbidden(spec_at / "healthCheckNodePort", immutable);
}

void check_service_status(report& out, const json::object& body, const json::object&) {
  constexpr field_path list("status.loadBalancer.ingress");
  auto* ingress = api::array_at(body, {"status", "loadBalancer", "ingress"});
  if (ingress && !ingress->empty() && api::string_at(body, {"spec", "type"}) != "LoadBalancer")
    return out.forbidden(list, "may only be used when `spec.type` is 'LoadBalancer'");
  for (const auto& [at, entry] : objects_in(list, ingress)) {
    auto ip = api::string_at(entry, {"ip"}), host = api::string_at(entry, {"hostname"});
    if (!ip.empty()) out.invalid_if_new(at / "ip", ip, is_ip(ip));
    if (absent(entry, "ipMode")) {
      if (!ip.empty()) out.required(at / "ipMode", "must be specified when `ip` is set");
    } else if (ip.empty()) {
      out.forbidden(at / "ipMode", "may not be specified when `ip` is not set");
    } else {
      check_optional_one_of(out, at, entry, "ipMode", {"Proxy", "VIP"});
    }
    if (host.empty()) continue;
    out.invalid(at / "hostname", host, is_dns_subdomain(host));
    if (parse_ip(host)) out.invalid(at / "hostname", host, "must be a DNS name, not an IP address");
  }
}

} // namespace troupe::policies::validation
