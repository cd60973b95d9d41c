#include "net/firewall/traffic.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::net::firewall {

namespace {

struct flow_end {
  uint128 address = 0;
  std::string interface{}; ///< Empty for the host itself
};

struct traffic_sample {
  hook at;
  packet first;
  allowance needs;
};

/// Builds typical packets of one family.
class sampler {
public:
  sampler(const cluster_traffic& cluster, const family_traffic& own)
      : cluster_(cluster), own_(own), pod_{own.own_pod.number(), cluster.bridge}, host_{own.node.number()},
        // These addresses are reserved for documentation, and are never sent to.
        outside_{nftables::addresses_of(own.family() == ip_family::ipv6 ? "2001:db8:ffff::1" : "198.51.100.251").first,
                 cluster.uplink},
        client_{host_.address ^ 1, cluster.uplink} {}

  [[nodiscard]] packet host_to_outside() const { return connection(host_, outside_, 443); }
  [[nodiscard]] packet host_response() const { return established(connection(host_, client_, client_port)); }

  [[nodiscard]] std::vector<traffic_sample> samples(host_access access) const {
    // If the host has a kill switch, the rules must not suggest a way around it.
    const allowance from_pods{own_.pods, access.internet ? "" : own_.pods}, to_pods{"", own_.pods};
    const auto responses =
        access.internet ? from_pods : allowance{.from = own_.pods, .is_response = true, .is_from_service = true};
    const flow_end neighbor{pod_.address + 1, cluster_.bridge};
    const flow_end gateway{pod_.address - 1};
    std::vector<traffic_sample> out{
        {hook::forward, connection(pod_, neighbor, 8080), from_pods},
        {hook::output, connection(gateway, pod_, 8080), to_pods},
        {hook::input, established(connection(pod_, gateway, client_port)), {.from = own_.pods, .is_response = true}}};
    if (own_.peer)
      out.push_back({hook::forward, connection({own_.peer->number(), cluster_.uplink}, pod_, 8080), to_pods});
    if (access.internet) {
      out.push_back({hook::forward, connection(pod_, outside_, 443), from_pods});
      out.push_back({hook::forward, established(connection(outside_, pod_, client_port)), to_pods});
    }
    if (access.local_clients) {
      out.push_back({hook::forward, through_service(connection(client_, pod_, 8080)), to_pods});
      out.push_back({hook::forward, through_service(established(connection(pod_, client_, client_port))), responses});
    }
    if (&own_ != &cluster_.families.front()) return out;
    // The proxy has translated port 53 to the free port on which the DNS server listens.
    auto query = through_service(connection(pod_, {own_.dns_service()}, 40053));
    query[field::original_dport] = 53;
    for (const auto protocol : {nftables::proto_udp, nftables::proto_tcp}) {
      query[field::l4proto] = protocol;
      out.push_back({hook::input, query, {own_.pods, own_.services}});
    }
    if (cluster_.api_port != 0)
      out.push_back({hook::input,
                     through_service(connection(pod_, host_, cluster_.api_port)),
                     {own_.pods, "", cluster_.api_port}});
    return out;
  }

private:
  static constexpr std::uint16_t client_port = 50000;

  [[nodiscard]] packet connection(const flow_end& from, const flow_end& to, std::uint16_t port) const {
    constexpr unsigned syn = 2, root = 0;
    const auto family = own_.family();
    const auto type_of = [](const flow_end& end) {
      return end.interface.empty() ? nftables::route_local : nftables::route_unicast;
    };
    packet out{{field::nfproto, nftables::nfproto_of(family)},
               {nftables::saddr(family), from.address},
               {nftables::daddr(family), to.address},
               {nftables::original_saddr(family), from.address},
               {nftables::original_daddr(family), to.address},
               {field::iifname, nftables::interface_number(from.interface)},
               {field::oifname, nftables::interface_number(to.interface)},
               {field::saddr_type, type_of(from)},
               {field::daddr_type, type_of(to)},
               {field::l4proto, nftables::proto_tcp},
               {field::tcp_flags, syn},
               {field::sport, client_port},
               {field::dport, port},
               {field::original_dport, port},
               {field::ct_state, nftables::state_new},
               {field::ct_status, 0},
               {field::ct_mark, 0},
               {field::mark, 0}};
    if (from.interface.empty()) out[field::user] = root;
    return out;
  }

  static packet established(packet first) {
    first[field::ct_state] = nftables::state_established;
    return first;
  }

  static packet through_service(packet direct) {
    direct[field::ct_status] = nftables::status_dnat;
    return direct;
  }

  const cluster_traffic& cluster_;
  const family_traffic& own_;
  flow_end pod_, host_, outside_, client_;
};

std::vector<match> portless_conditions(const allowance& wanted) {
  std::vector<match> out;
  if (!wanted.from.empty()) out.push_back(is(nftables::saddr(wanted.family()), nftables::addresses_of(wanted.from)));
  if (!wanted.to.empty()) out.push_back(is(nftables::daddr(wanted.family()), nftables::addresses_of(wanted.to)));
  if (wanted.is_from_service) out.push_back(has_any(field::ct_status, nftables::status_dnat));
  if (wanted.is_response) out.push_back(has_any(field::ct_state, nftables::state_established));
  return out;
}

} // namespace

bool allowance::equals(const rule& one) const {
  auto wanted = portless_conditions(*this), found = one.conditions;
  if (tcp_port != 0) wanted.insert(wanted.end(), {is(field::l4proto, nftables::proto_tcp), is(field::dport, tcp_port)});
  std::erase_if(found, [](const match& each) { return each.left.id == field::nfproto; });
  return one.result == verdict::accept() && !one.is_opaque && std::ranges::is_permutation(wanted, found);
}

nftables::statements allowance::statements() const {
  const auto conditions = portless_conditions(*this);
  nftables::statements out(conditions.begin(), conditions.end());
  if (tcp_port != 0) out.emplace_back(is(field::tcp_dport, tcp_port));
  return out;
}

std::string allowance::options() const {
  std::string out;
  if (!from.empty()) out += fmt::format("-s {} ", from);
  if (!to.empty()) out += fmt::format("-d {} ", to);
  if (tcp_port != 0) out += fmt::format("-p tcp -m tcp --dport {} ", tcp_port);
  if (is_from_service) out += "-m conntrack --ctstate DNAT ";
  if (is_response) out += "-m conntrack --ctstate ESTABLISHED ";
  return out;
}

std::vector<allowance> allowances(hook at, const filter& table, const cluster_traffic& traffic) {
  std::vector<allowance> out;
  for (const auto& own : traffic.families) {
    if (!table.covers(own.family())) continue;
    if (at == hook::forward) out.push_back({own.pods, ""});
    if (at == hook::forward || at == hook::output) out.push_back({"", own.pods});
    if (at == hook::input) out.push_back({own.pods, own.services});
    if (at == hook::input && traffic.api_port != 0) out.push_back({own.pods, "", traffic.api_port});
  }
  return out;
}

host_access access_of_host(const std::vector<filter>& filters, const cluster_traffic& traffic) {
  host_access out;
  for (const auto& own : traffic.families)
    for (const auto& table : filters)
      for (const auto& [name, base] : table.chains) {
        if (base.at != hook::output || !table.covers(own.family())) continue;
        if (drops(table, base, sampler(traffic, own).host_to_outside())) out.internet = false;
        if (drops(table, base, sampler(traffic, own).host_response())) out.local_clients = false;
      }
  return out;
}

std::vector<allowance> missing_allowances(const filter& table, const chain& base, const cluster_traffic& traffic,
                                          host_access access) {
  std::vector<allowance> out;
  for (const auto& own : traffic.families) {
    if (!table.covers(own.family())) continue;
    for (const auto& [at, first, needs] : sampler(traffic, own).samples(access))
      if (base.at == at && std::ranges::count(out, needs) == 0 && drops(table, base, first)) out.push_back(needs);
  }
  return out;
}

} // namespace troupe::net::firewall
