#include "policies/apiserver/registry/common/network_limits.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/core/service/service.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/apiserver/validation/validate.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::validation {

namespace {

void check_families(report& out, const corev1::service_spec_field& spec) {
  std::set<std::string_view> seen;
  for (const auto& family : spec.ip_families()) {
    check_supported(out, family, {"IPv4", "IPv6"});
    if (!seen.insert(*family).second) out.duplicate(family);
  }
  check_optional_one_of(out, spec.ip_family_policy(), {"PreferDualStack", "RequireDualStack", "SingleStack"});
}

/// The list keeps its first entry; a second one may come, and go when the policy says so.
void check_list_change(report& out, const corev1::service_spec_field& spec, const list_field<string_field>& now,
                       const list_field<string_field>& before, std::string_view what) {
  const auto text = shown(now.raw());
  if (now.size() == before.size()) {
    for (std::size_t i = 0; i < now.size(); ++i)
      if (*now[i] != *before[i]) out.invalid_shown(now[what == "ipFamily" ? 0 : i], text, "may not change once set");
    return;
  }
  if (now.empty())
    out.invalid_shown(now[0], text, fmt::format("primary {} can not be unset", what));
  else if (!before.empty() && *now[0] != *before[0])
    out.invalid_shown(now[0], text, "may not change once set");
  if (now.size() == 1 && before.size() > 1 && spec.ip_family_policy() != "SingleStack")
    out.invalid(spec.ip_family_policy(), spec.ip_family_policy().raw(),
                fmt::format("must be set to 'SingleStack' when releasing the secondary {}", what));
}

} // namespace

void check_ordinary_ip(report& out, const field_path& at, std::string_view text) {
  auto ip = parse_ip(text);
  if (!ip) return out.invalid(at, text, "must be a valid IP address");
  if (ip->unspecified()) out.invalid(at, text, fmt::format("may not be unspecified ({})", text));
  if (ip->loopback()) out.invalid(at, text, "may not be in the loopback range (127.0.0.0/8, ::1/128)");
  if (ip->link_local()) out.invalid(at, text, "may not be in the link-local range (169.254.0.0/16, fe80::/10)");
  if (ip->link_local_multicast())
    out.invalid(at, text, "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)");
}

void check_service_addresses(report& out, const corev1::service_spec_field& spec) {
  if (spec.type() == "ExternalName") return;
  const auto single = spec.cluster_ip();
  const auto list = spec.cluster_ips();
  auto text = shown(list.raw());
  if (single.empty()) {
    if (!list.empty()) out.invalid_shown(list, text, "must be empty when `clusterIP` is not specified");
  } else if (list.empty()) {
    out.required(list);
  } else if (*list[0] != *single) {
    out.invalid_shown(list, text, "first value must match `clusterIP`");
  }
  check_families(out, spec);
  bool wrong = false;
  std::size_t v4 = 0, v6 = 0;
  const auto families = spec.ip_families();
  for (const auto& address : list) {
    if (address.index() == 0 && address == "None") {
      if (list.size() > 1) out.invalid_shown(list, text, "'None' must be the first and only value");
      wrong |= list.size() > 1;
      continue;
    }
    auto reasons = is_ip(*address);
    wrong |= !reasons.empty() && !out.was_there(*address);
    out.invalid_if_new(address, *address, reasons);
    if (auto ip = parse_ip(*address)) ++(ip->v6 ? v6 : v4);
  }
  if (list.size() > 2) out.invalid_shown(list, text, "may only hold up to 2 values");
  if (wrong) return;
  if (v4 > 1 || v6 > 1) out.invalid_shown(list, text, "may specify no more than one IP for each IP family");
  if (single == "None") return;
  for (std::size_t i = 0; i < std::min(list.size(), families.size()); ++i) {
    auto ip = parse_ip(*list[i]);
    auto family = *families[i];
    if (ip && ip->v6 != (family == "IPv6"))
      out.invalid(list[i], fmt::format("expected an {} value as indicated by `ipFamilies[{}]`", family, i));
  }
}

api::field_errors validate_service_addresses(const json::object& service, const json::object* old) {
  api::field_errors errors;
  report out(errors, old);
  check_service_addresses(out, corev1::service_field(service).spec());
  return errors;
}

void check_address_changes(report& out, const corev1::service_spec_field& spec, const corev1::service_spec_field& old) {
  if (spec.type() == "ExternalName" || old.type() == "ExternalName") return;
  bool headless = spec.cluster_ip() == "None", was_headless = old.cluster_ip() == "None";
  if (!headless || !was_headless) check_list_change(out, spec, spec.cluster_ips(), old.cluster_ips(), "clusterIP");
  if (!headless && !was_headless) check_list_change(out, spec, spec.ip_families(), old.ip_families(), "ipFamily");
}

namespace {

void check_type(report& out, const corev1::service_spec_field& spec) {
  const auto type = spec.type();
  bool headless = spec.cluster_ip() == "None";
  if (headless && (type == "LoadBalancer" || type == "NodePort"))
    out.invalid(spec.cluster_ips()[0], "None", fmt::format("may not be set to 'None' for {} services", *type));
  if (type == "ExternalName") {
    constexpr std::string_view why = "may not be set for ExternalName services";
    for (const auto& field : {spec.cluster_ips(), spec.ip_families()})
      if (!field.empty()) out.forbidden(field, why);
    if (spec.ip_family_policy().is_set()) out.forbidden(spec.ip_family_policy(), why);
    std::string_view name = *spec.external_name();
    if (name.ends_with('.')) name.remove_suffix(1);
    check_required_name(out, spec.external_name(), name, is_dns_subdomain);
  }
}

void check_port(report& out, const corev1::service_port_field& port, bool named, std::set<std::string_view>& names) {
  const auto name = port.name();
  if (named) check_required(out, name);
  check_name_unless_empty(out, name, is_dns_label);
  if (!name.empty() && !names.insert(*name).second) out.duplicate(name);
  out.invalid(port.port(), is_port_number(*port.port()));
  check_one_of(out, port.protocol(), {"SCTP", "TCP", "UDP"});
  check_port_reference(out, port.target_port(), port.target_port().raw());
  check_name_if_present(out, port.app_protocol(), is_qualified_name);
}

void check_ports(report& out, const corev1::service_spec_field& spec) {
  const auto ports = spec.ports();
  std::set<std::string_view> names;
  for (const auto& port : ports)
    check_port(out, port, ports.size() > 1, names);
}

bool needs_ports(const corev1::service_spec_field& spec) {
  return spec.ports().empty() && spec.cluster_ip() != "None" && spec.type() != "ExternalName";
}

/// What one port may not have beside the others, and by the type of the service.
void check_port_sets(report& out, const corev1::service_spec_field& spec) {
  const auto ports = spec.ports();
  std::set<std::pair<std::string_view, std::int64_t>> node_ports, numbers;
  if (spec.type() == "ClusterIP")
    for (const auto& port : ports)
      if (*port.node_port() != 0) out.forbidden(port.node_port(), "may not be used when `type` is 'ClusterIP'");
  for (const auto& port : ports)
    if (const auto node = port.node_port(); *node != 0 && !node_ports.emplace(*port.protocol(), *node).second)
      out.duplicate_shown(node, std::to_string(*node));
  for (const auto& port : ports) {
    const auto protocol = port.protocol();
    const auto number = port.port();
    if (!numbers.emplace(*protocol, *number).second)
      out.duplicate_shown(port, fmt::format("{{\"Name\":\"\",\"Protocol\":{},\"AppProtocol\":null,\"Port\":{},"
                                            "\"TargetPort\":0,\"NodePort\":0}}",
                                            shown(*protocol), *number));
  }
}

void check_affinity(report& out, const corev1::service_spec_field& spec) {
  const auto affinity = spec.session_affinity();
  check_one_of(out, affinity, {"ClientIP", "None"});
  const auto config = spec.session_affinity_config();
  if (affinity == "None" && config) out.forbidden(config, "must not be set when session affinity is None");
  if (affinity != "ClientIP") return;
  constexpr std::int64_t seconds_max = 86400;
  if (!config) return out.required(config, "when session affinity type is ClientIP");
  if (!config.client_ip()) return out.required(config.client_ip(), "when session affinity type is ClientIP");
  if (!config.client_ip().timeout_seconds().raw())
    return out.required(config.client_ip().timeout_seconds(), "when session affinity type is ClientIP");
  if (const auto seconds = config.client_ip().timeout_seconds(); *seconds <= 0 || *seconds > seconds_max)
    out.invalid(seconds, fmt::format("must be greater than 0 and less than {}", seconds_max));
}

void check_source_ranges(report& out, const json::object& body, const corev1::service_spec_field& spec) {
  bool balanced = spec.type() == "LoadBalancer";
  constexpr std::string_view why = "may only be used when `type` is 'LoadBalancer'",
                             key = "service.beta.kubernetes.io/load-balancer-source-ranges";
  auto at = spec / "LoadBalancerSourceRanges";
  const auto ranges = spec.load_balancer_source_ranges();
  const auto annotations = corev1::service_field(body).metadata().annotations();
  if (!ranges.empty()) {
    if (!balanced) out.forbidden(at, why);
    for (const auto& [range_at, padded] : strings_in(at, ranges.if_array())) {
      const auto range = troupe::text::trim(padded, " ");
      out.invalid_if_new(range_at, range, is_cidr(range));
    }
  } else if (auto* text = annotations.document().if_contains(key); text && text->is_string()) {
    if (!balanced) out.forbidden(annotations.key(key), why);
    if (out.was_there(text->get_string())) return;
    for (std::string_view rest = text->get_string(); !rest.empty();) {
      const auto range = troupe::text::trim(troupe::text::take_until(rest, ','), " ");
      out.invalid(annotations.key(key), range, is_cidr(range));
    }
  }
}

bool needs_health_check(const corev1::service_spec_field& spec) {
  return spec.type() == "LoadBalancer" && spec.external_traffic_policy() == "Local";
}

void check_traffic(report& out, const corev1::service_spec_field& spec) {
  const auto type = spec.type(), policy = spec.external_traffic_policy();
  bool reachable =
      type == "LoadBalancer" || type == "NodePort" || (type == "ClusterIP" && !spec.external_ips().empty());
  if (reachable)
    check_one_of(out, policy, {"Cluster", "Local"});
  else if (!policy.empty())
    out.invalid(policy, "may only be set for externally-accessible services");
  const auto health = spec.health_check_node_port();
  if (!needs_health_check(spec)) {
    if (*health != 0)
      out.invalid(health, "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'");
  } else if (*health == 0) {
    out.required(health);
  } else {
    out.invalid(health, is_port_number(*health));
  }
  if (type == "ClusterIP" || type == "NodePort" || type == "LoadBalancer")
    if (!spec.internal_traffic_policy().is_set()) out.required(spec.internal_traffic_policy());
  check_optional_one_of(out, spec.internal_traffic_policy(), {"Cluster", "Local"});
  check_optional_one_of(out, spec.traffic_distribution(), {"PreferClose", "PreferSameZone", "PreferSameNode"});
}

void check_balancer(report& out, const corev1::service_spec_field& spec) {
  bool balanced = spec.type() == "LoadBalancer";
  constexpr std::string_view why = "may only be used when `type` is 'LoadBalancer'";
  const bool allocates = spec.allocate_load_balancer_node_ports().is_set();
  if (allocates && !balanced) out.forbidden(spec.allocate_load_balancer_node_ports(), why);
  if (!allocates && balanced) out.required(field_path("allocateLoadBalancerNodePorts"));
  if (!spec.load_balancer_class().is_set()) return;
  const auto name = spec.load_balancer_class();
  check_format(out, name, is_qualified_name);
  if (!balanced) out.forbidden(name, why);
}

} // namespace

void check_service(report& out, const json::object& body) {
  const auto spec = corev1::service_field(body).spec();
  if (needs_ports(spec)) out.required(spec.ports());
  check_type(out, spec);
  check_ports(out, spec);
  check_labels(out, spec.selector());
  check_affinity(out, spec);
  check_service_addresses(out, spec);
  for (const auto& ip : spec.external_ips()) {
    auto wrong = is_ip(*ip);
    out.invalid_if_new(ip, *ip, wrong);
    if (wrong.empty() || out.was_there(*ip)) check_ordinary_ip(out, ip, *ip);
  }
  check_one_of(out, spec.type(), {"ClusterIP", "ExternalName", "LoadBalancer", "NodePort"});
  check_port_sets(out, spec);
  check_source_ranges(out, body, spec);
  check_balancer(out, spec);
  check_traffic(out, spec);
  check_service_size(out, body);
}

void check_service_update(report& out, const json::object& body, const json::object& old) {
  const auto spec = corev1::service_field(body).spec(), before = corev1::service_field(old).spec();
  if (!spec || !before) return;
  check_address_changes(out, spec, before);
  bool balanced = spec.type() == "LoadBalancer" && before.type() == "LoadBalancer";
  const auto now = spec.load_balancer_class(), was = before.load_balancer_class();
  if (balanced && *now != *was) out.invalid(now, now.raw(), "may not change once set");
  if (needs_health_check(spec) && needs_health_check(before) &&
      *spec.health_check_node_port() != *before.health_check_node_port())
    out.forbidden(spec.health_check_node_port(), immutable);
}

void check_service_status(report& out, const json::object& body, const json::object&) {
  const corev1::service_field service(body);
  const auto ingress = service.status().load_balancer().ingress();
  if (!ingress.empty() && service.spec().type() != "LoadBalancer")
    return out.forbidden(ingress, "may only be used when `spec.type` is 'LoadBalancer'");
  for (const auto& entry : ingress) {
    const auto ip = entry.ip(), host = entry.hostname();
    if (!ip.empty()) out.invalid_if_new(ip, *ip, is_ip(*ip));
    if (!entry.ip_mode().is_set()) {
      if (!ip.empty()) out.required(entry.ip_mode(), "must be specified when `ip` is set");
    } else if (ip.empty()) {
      out.forbidden(entry.ip_mode(), "may not be specified when `ip` is not set");
    } else {
      check_optional_one_of(out, entry.ip_mode(), {"Proxy", "VIP"});
    }
    if (host.empty()) continue;
    check_format(out, host, is_dns_subdomain);
    if (parse_ip(*host)) out.invalid(host, "must be a DNS name, not an IP address");
  }
}

} // namespace troupe::policies::validation
