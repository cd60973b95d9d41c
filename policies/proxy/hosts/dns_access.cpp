#include "policies/proxy/hosts/dns_access.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/api/views/discovery_v1.hpp"
#include "policies/proxy/hosts/dns_service.hpp"
#include "policies/proxy/network_policy/policy.hpp"
#include <algorithm>
#include <set>

namespace troupe::policies::traffic {

namespace {

namespace json = api::json;

/// Whether the rule would allow queries to a CoreDNS pod with the usual labels and port names.
bool allows_dns(const network_policy::policy_rule& rule, std::string_view protocol, const dns_access_view& view) {
  const auto ns = view.namespaces.find({"", dns_service_key.ns});
  const auto selects_dns = [&](const network_policy::pod_selection& peer) {
    const bool has_namespace =
        peer.ns.empty() ? ns && peer.namespaces.matches(ns->labels()) : peer.ns == dns_service_key.ns;
    return has_namespace && peer.pods.matches(json::object{{"k8s-app", "kube-dns"}});
  };
  const auto address = services::parse_address(view.dns_address);
  const auto has_address = [&](const auto& range) { return range.first <= address && address <= range.last; };
  if (!rule.any_peer && std::ranges::none_of(rule.pods, selects_dns) &&
      std::ranges::none_of(rule.addresses, has_address))
    return false;
  const auto transport = network_policy::protocol_of(protocol);
  const auto has_number = [](const auto& range) { return range.first <= 53 && 53 <= range.last; };
  const auto has_name = [&](const auto& port) {
    return port.transport == transport && port.name == (protocol == "UDP" ? "dns" : "dns-tcp");
  };
  return rule.any_port || std::ranges::any_of(rule.named_ports, has_name) ||
         (rule.ports.contains(transport) && std::ranges::any_of(rule.ports.at(transport), has_number));
}

std::vector<std::string_view> protocols_to_allow(const api::object& source, const dns_access_view& view) {
  if (view.dns_address.empty()) return {};
  const auto rules = network_policy::read_policy(source).rules[network_policy::outbound];
  if (!rules || std::ranges::any_of(*rules, [](const auto& rule) { return rule.any_peer && rule.any_port; })) return {};
  std::vector<std::string_view> out;
  for (const auto* protocol : {"UDP", "TCP"})
    if (std::ranges::any_of(*rules, [&](const auto& rule) { return allows_dns(rule, protocol, view); }))
      out.emplace_back(protocol);
  return out;
}

/// A node's own server listens on the Service's address, with the port of its endpoint.
std::map<std::int64_t, std::set<std::string_view>> dns_servers_by_port(const dns_access_view& view) {
  std::map<std::int64_t, std::set<std::string_view>> out;
  out[services::cluster_dns_port].insert(view.dns_address);
  for (const auto& each : view.slices.in_namespace(dns_service_key.ns)) {
    if (!services::is_builtin_dns_slice(*each)) continue;
    const discoveryv1::endpoint_slice slice = *each;
    for (const auto port : slice.ports())
      for (const auto endpoint : slice.endpoints())
        for (const auto address : endpoint.addresses())
          out[port.port().value_or(services::cluster_dns_port)].insert({address, view.dns_address});
  }
  return out;
}

} // namespace

controllers::plan plan_dns_access(const dns_access_view& view, const api::object_key& key) {
  return plan_companion(dns_companion, view.policies, key, [&](const api::object& source, auto spec) {
    const auto protocols = protocols_to_allow(source, view);
    if (protocols.empty()) return false;
    spec.add_to_policy_types("Egress");
    for (const auto& [port, addresses] : dns_servers_by_port(view)) {
      const auto rule = spec.add_to_egress();
      for (const auto protocol : protocols)
        rule.add_to_ports().set_protocol(protocol).document()["port"] = port;
      for (const auto address : addresses)
        rule.add_to_to().ip_block().set_cidr(host_cidr(address));
    }
    return true;
  });
}

} // namespace troupe::policies::traffic
