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
                 cluster.uplink} {}

  [[nodiscard]] packet host_to_outside() const { return connection(host_, outside_, 443); }

  [[nodiscard]] std::vector<traffic_sample> samples(bool is_restricted) const {
    const allowance from_pods{own_.pods, is_restricted ? own_.pods : ""}, to_pods{"", own_.pods};
    const flow_end neighbor{pod_.address + 1, cluster_.bridge};
    std::vector<traffic_sample> out{{hook::forward, connection(pod_, neighbor, 8080), from_pods},
                                    {hook::output, connection({pod_.address - 1}, pod_, 8080), to_pods}};
    if (own_.peer)
      out.push_back({hook::forward, connection({own_.peer->number(), cluster_.uplink}, pod_, 8080), to_pods});
    if (!is_restricted) {
      auto response = connection(outside_, pod_, 40000);
      response[field::ct_state] = nftables::state_established;
      out.push_back({hook::forward, connection(pod_, outside_, 443), from_pods});
      out.push_back({hook::forward, response, to_pods});
      out.push_back({hook::forward, through_service(connection(outside_, pod_, 8080)), to_pods});
    }
    if (&own_ != &cluster_.families.front()) return out;
    constexpr unsigned dns_offset = 10;
    auto query = connection(pod_, {nftables::addresses_of(own_.services).first + dns_offset}, 53);
    query[field::l4proto] = nftables::proto_udp;
    out.push_back({hook::input, query, {own_.pods, own_.services}});
    if (cluster_.api_port != 0)
      out.push_back({hook::input,
                     through_service(connection(pod_, host_, cluster_.api_port)),
                     {own_.pods, "", cluster_.api_port}});
    return out;
  }

private:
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
               {field::sport, 50000},
               {field::dport, port},
               {field::original_dport, port},
               {field::ct_state, nftables::state_new},
               {field::ct_status, 0},
               {field::ct_mark, 0},
               {field::mark, 0}};
    if (from.interface.empty()) out[field::user] = root;
    return out;
  }

  static packet through_service(packet direct) {
    direct[field::ct_status] = nftables::status_dnat;
    return direct;
  }

  const cluster_traffic& cluster_;
  const family_traffic& own_;
  flow_end pod_, host_, outside_;
};

std::vector<match> address_conditions(const allowance& wanted) {
  std::vector<match> out;
  if (!wanted.from.empty()) out.push_back(is(nftables::saddr(wanted.family()), nftables::addresses_of(wanted.from)));
  if (!wanted.to.empty()) out.push_back(is(nftables::daddr(wanted.family()), nftables::addresses_of(wanted.to)));
  return out;
}

} // namespace

bool allowance::equals(const rule& one) const {
  auto wanted = address_conditions(*this), found = one.conditions;
  if (tcp_port != 0) wanted.insert(wanted.end(), {is(field::l4proto, nftables::proto_tcp), is(field::dport, tcp_port)});
  std::erase_if(found, [](const match& each) { return each.left.id == field::nfproto; });
  return one.result == verdict::accept() && !one.is_opaque && std::ranges::is_permutation(wanted, found);
}

nftables::statements allowance::statements() const {
  const auto addresses = address_conditions(*this);
  nftables::statements out(addresses.begin(), addresses.end());
  if (tcp_port != 0) out.emplace_back(is(field::tcp_dport, tcp_port));
  return out;
}

std::string allowance::options() const {
  std::string out;
  if (!from.empty()) out += fmt::format("-s {} ", from);
  if (!to.empty()) out += fmt::format("-d {} ", to);
  if (tcp_port != 0) out += fmt::format("-p tcp -m tcp --dport {} ", tcp_port);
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

bool restricts_host(const std::vector<filter>& filters, const cluster_traffic& traffic) {
  for (const auto& own : traffic.families)
    for (const auto& table : filters)
      for (const auto& [name, base] : table.chains)
        if (base.at == hook::output && table.covers(own.family()) &&
            drops(table, base, sampler(traffic, own).host_to_outside()))
          return true;
  return false;
}

std::vector<allowance> missing_allowances(const filter& table, const chain& base, const cluster_traffic& traffic,
                                          bool is_restricted) {
  std::vector<allowance> out;
  for (const auto& own : traffic.families) {
    if (!table.covers(own.family())) continue;
    for (const auto& [at, first, needs] : sampler(traffic, own).samples(is_restricted))
      if (base.at == at && std::ranges::count(out, needs) == 0 && drops(table, base, first)) out.push_back(needs);
  }
  return out;
}

} // namespace troupe::net::firewall
