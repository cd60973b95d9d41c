#include "policies/proxy/interface/routes.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/api/services/cluster_ips.hpp"
#include "policies/api/services/host_ports.hpp"
#include "policies/api/services/rule_limits.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::services {

namespace {

/// Slots of both kinds of client share one number range of 65536.
constexpr std::size_t endpoints_max = 32768;

constexpr std::int64_t affinity_default = 10'800, affinity_max = 86'400; // Kubernetes' limits.

std::uint32_t affinity_seconds(corev1::service_spec spec) {
  if (spec.session_affinity() != "ClientIP") return 0;
  auto seconds = spec.session_affinity_config().client_ip().timeout_seconds().value_or(affinity_default);
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(seconds, 1, affinity_max));
}

struct port_rules {
  protocol proto;
  std::uint16_t port;
  std::uint16_t node_port;
  std::string_view name;
  backends to{};

  [[nodiscard]] std::string_view protocol_name() const { return proto == protocol::tcp ? "TCP" : "UDP"; }
};

std::vector<ip_address> strings_to_addresses(api::string_list all, ip_family family) {
  std::vector<ip_address> out;
  for (const auto text : all)
    if (const auto address = parse_address(text); address && address->family() == family) out.push_back(*address);
  return out;
}

/// The load balancer's addresses that are not served by the balancer itself (ipMode Proxy).
std::vector<std::pair<ip_address, served_ports>> balancer_addresses(corev1::service service, ip_family family) {
  std::vector<std::pair<ip_address, served_ports>> out;
  if (!is_balanced(service)) return out;
  for (const auto entry : ingress_of(service))
    if (const auto a = parse_address(entry.ip()); a && entry.ip_mode() != "Proxy")
      if (a->family() == family && !a->unspecified()) out.emplace_back(*a, served_ports(entry));
  return out;
}

std::optional<std::vector<std::pair<ip_address, ip_address>>> sources_of(corev1::service service, ip_family family) {
  auto spans = source_ranges(service);
  if (!spans) return std::nullopt;
  std::vector<std::pair<ip_address, ip_address>> out;
  for (auto& span : *spans)
    if (const auto first = narrowed(span.first); first.family() == family) out.emplace_back(first, narrowed(span.last));
  const auto any = ip_address::any(family);
  if (out.size() == 1 && out.front() == std::pair(any, text::ip_range{any, 0}.last())) return std::nullopt;
  return out;
}

route to(std::vector<endpoint> endpoints, std::uint32_t sticky, bool masquerade,
         when_empty otherwise = when_empty::reject) {
  return {std::move(endpoints), sticky, masquerade, otherwise};
}

/// With the policy Local: the node's endpoints. If only other nodes have some, packets are dropped, not refused.
route local_only(const backends& b, std::uint32_t sticky) {
  return to(b.local, sticky, false, b.cluster.empty() ? when_empty::reject : when_empty::drop);
}

std::vector<port_rules> ports_of(corev1::service service) {
  std::vector<port_rules> out;
  for (const auto p : service.spec().ports()) {
    const auto proto = port_protocol(p);
    const auto number = p.port(), node_port = p.node_port();
    if ((proto != "TCP" && proto != "UDP") || number < 1 || number > 65535 || node_port < 0 || node_port > 65535)
      continue;
    out.push_back({proto == "TCP" ? protocol::tcp : protocol::udp, static_cast<std::uint16_t>(number),
                   static_cast<std::uint16_t>(node_port), p.name()});
  }
  return out;
}

/// Another DNS server replaces the built-in ones, and the server in this process replaces those of other hosts.
std::vector<api::object_ptr> dns_slices_to_use(std::vector<api::object_ptr> slices, bool local_dns) {
  const auto builtin = [](const api::object_ptr& slice) { return is_builtin_dns_slice(*slice); };
  if (local_dns || !std::ranges::all_of(slices, builtin)) std::erase_if(slices, builtin);
  return slices;
}

void prefer_machine(std::vector<endpoint>& endpoints, const ip_address& address) {
  if (std::ranges::count(endpoints, address, &endpoint::address) > 0)
    std::erase_if(endpoints, [=](const endpoint& each) { return each.address != address; });
}

/// The frontends of a Service for clients outside the cluster: external IPs, load balancer addresses and node ports.
class outside_frontends {
public:
  /// Leaves out the addresses that exceed a limit. Validation rejects most such Services, but older ones may be stored.
  outside_frontends(corev1::service service, ip_family family, std::size_t ports, const routes_view& view,
                    service_routes& out)
      : view_(view), out_(out), family_(family), sticky_(affinity_seconds(service.spec())),
        local_(keeps_client_addresses(service)), external_(strings_to_addresses(service.spec().external_ips(), family)),
        balancers_(balancer_addresses(service, family)), sources_(sources_of(service, family)) {
    if (ports * external_.size() > network_product_max) {
      out_.problems["TooManyExternalIPs"] =
          fmt::format("the external IPs are not served: {} ports times {} addresses exceeds the limit of {}", ports,
                      external_.size(), network_product_max);
      external_.clear();
    }
    if (auto entries = ports * balancers_.size() * (1 + (sources_ ? sources_->size() : 0));
        entries > service_entries_max) {
      out_.problems["TooManyLoadBalancerRules"] =
          fmt::format("the load balancer addresses are not served: ports, addresses and source ranges need {} rules, "
                      "and the limit is {}",
                      entries, service_entries_max);
      balancers_.clear();
    }
  }

  [[nodiscard]] std::size_t count(const port_rules& p) const {
    return (external_.size() + balancers_.size() + (p.node_port != 0 ? 1 : 0)) * (local_ ? 2 : 1);
  }

  void add(const port_rules& p) {
    for (auto& [address, served] : balancers_)
      if (served.contains(p.protocol_name(), p.port) && is_free(address, p, true))
        add_frontend(p, address, p.port).sources = sources_;
    for (auto address : external_)
      if (!out_.routes.contains({p.proto, client::any, address, p.port}) && is_free(address, p, false))
        add_frontend(p, address, p.port).yields = true;
    const auto any = ip_address::any(family_);
    if (p.node_port != 0 && is_node_port_free(any, p)) add_frontend(p, any, p.node_port);
  }

private:
  bool is_free(const ip_address& address, const port_rules& p, bool from_balancer) {
    if (!view_.reserved) return true;
    const bool tcp = p.proto == protocol::tcp;
    auto reason = view_.reserved->conflict(address, tcp, p.port, from_balancer);
    if (p.port != p.node_port && view_.node_ports && view_.node_ports->contains(tcp, p.port) &&
        view_.reserved->nodes.contains(address))
      reason = "is the node port of a Service";
    if (!reason.empty()) report_reserved(address, p.port, p, reason);
    return reason.empty();
  }

  bool is_node_port_free(const ip_address& any, const port_rules& p) {
    if (!view_.reserved) return true;
    const auto reason = view_.reserved->node_port_conflict(p.proto == protocol::tcp, p.node_port);
    if (!reason.empty()) report_reserved(any, p.node_port, p, reason);
    return reason.empty();
  }

  void report_reserved(const ip_address& address, std::uint16_t port, const port_rules& p, std::string_view reason) {
    out_.problems.try_emplace("AddressReserved",
                              fmt::format("{}/{} is not served, because it {}",
                                          text::join_host_port(to_text(address), port), p.protocol_name(), reason));
  }

  /// Returns the route for all clients.
  route& add_frontend(const port_rules& p, const ip_address& address, std::uint16_t port) {
    // Rules for inside clients come first, and a node port also matches the local address of the cluster DNS.
    const bool hides_dns = address.unspecified() && port == 53;
    if (local_ && !hides_dns)
      out_.routes.emplace(frontend{p.proto, client::inside, address, port}, to(p.to.cluster, sticky_, true));
    auto for_all = local_ ? local_only(p.to, sticky_) : to(p.to.cluster, sticky_, true);
    return out_.routes.emplace(frontend{p.proto, client::any, address, port}, std::move(for_all)).first->second;
  }

  const routes_view& view_;
  service_routes& out_;
  ip_family family_;
  std::uint32_t sticky_;
  bool local_;
  std::vector<ip_address> external_;
  std::vector<std::pair<ip_address, served_ports>> balancers_;
  std::optional<std::vector<std::pair<ip_address, ip_address>>> sources_;
};

void use_fallback_address(backends& targets, const api::object& service, const routes_view& view) {
  const auto fallback = view.fallback_address.value();
  // An EndpointSlice cannot list an API server that has only a loopback address.
  if (targets.cluster.empty() && view.api_port != 0 && service.ns() == "default" && service.name() == "kubernetes")
    targets.cluster.push_back({fallback, view.api_port});
  for (auto* list : {&targets.cluster, &targets.local}) {
    for (auto& each : *list)
      if (each.address == view.node_address) each.address = fallback;
    std::sort(list->begin(), list->end());
  }
}

/// Adds the rules for the family of `vip`, which is one of the Service's cluster IPs.
void add_routes(service_routes& out, const api::object& service, const ip_address& vip,
                const std::vector<api::object_ptr>& slices, const routes_view& view) {
  const corev1::service_spec spec = service.spec();
  auto ports = ports_of(service);
  if (ports.empty()) return;
  const auto family = vip.family();
  const auto node_address = view.node_address.family() == family ? view.node_address : view.secondary_node_address;
  auto sticky = affinity_seconds(spec);
  bool inside_local = spec.internal_traffic_policy() == "Local";
  outside_frontends outside(service, family, ports.size(), view, out);
  std::size_t frontends = 0;
  for (auto& p : ports)
    frontends += 1 + outside.count(p);
  const auto endpoints_each = std::clamp<std::size_t>(service_entries_max / frontends, 1, endpoints_max);
  const bool is_dns = vip == view.dns_address;
  const backend_index index(is_dns ? dns_slices_to_use(slices, view.local_dns) : slices, view.node, view.zone,
                            family);
  for (auto& p : ports) {
    p.to = index.of(p.name, p.protocol_name(), endpoints_each);
    if (is_dns) prefer_machine(p.to.cluster, node_address);
    if (service.labels().contains(node_proxy_label) && p.node_port != 0 && !node_address.unspecified())
      p.to.cluster = p.to.local = {{node_address, p.node_port}};
    if (view.fallback_address && view.fallback_address->family() == family) use_fallback_address(p.to, service, view);
    auto inner = inside_local ? local_only(p.to, sticky) : to(p.to.cluster, sticky, false);
    if (!is_dns || !inner.endpoints.empty())
      out.routes.emplace(frontend{p.proto, client::any, vip, p.port}, std::move(inner));
    outside.add(p);
    for (auto& e : p.to.local)
      if (!service.labels().contains(node_proxy_label)) out.hairpins.insert(e.address);
  }
}

/// The load balancer relays the IPv6 address of an IPv4 Service, except for the ports of the node.
void report_unrelayed_ports(service_routes& out, corev1::service service) {
  for (const auto& p : ports_of(service))
    if (const auto use = host_port_use(p.port); p.proto == protocol::tcp && !use.empty())
      out.problems.try_emplace("AddressReserved",
                               fmt::format("port {} is not relayed from IPv6, because it {}", p.port, use));
}

} // namespace

service_routes routes_of(const api::object& service, const std::vector<api::object_ptr>& slices,
                         const routes_view& view) {
  service_routes out;
  if (service.labels().contains("service.kubernetes.io/service-proxy-name")) return out;
  const auto vips = cluster_ips_of(service);
  for (const auto& vip : vips)
    add_routes(out, service, vip, slices, view);
  if (vips.size() == 1 && !vips[0].v6 && !balancer_addresses(service, ip_family::ipv6).empty())
    report_unrelayed_ports(out, service);
  return out;
}

service_routes dns_routes(const ip_address& address, std::uint16_t port) {
  service_routes out;
  // A DNS server that runs in pods replaces the built-in one as soon as the Service has endpoints.
  for (auto proto : {protocol::tcp, protocol::udp})
    out.routes.emplace(frontend{proto, client::any, address, 53},
                       route{.endpoints = {{address, port}}, .yields = true});
  return out;
}

} // namespace troupe::policies::services
