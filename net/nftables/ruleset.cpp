#include "net/nftables/ruleset.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::net::nftables {

namespace {

/// `numgen` in the key of a map type-checks only with `typeof`, and only with one transport protocol per map.
constexpr std::string_view maps_of_protocol = R"(
  map svc_{proto} {{ type {addr} . inet_service : verdict; }}
  map in_{proto} {{ type {addr} . inet_service : verdict; }}
  map np_{proto} {{ type inet_service : verdict; }}
  map inp_{proto} {{ type inet_service : verdict; }}
  map no_{proto} {{ type {addr} . inet_service : verdict; }}
  map nonp_{proto} {{ type inet_service : verdict; }}
  map st_{proto} {{ type {addr} . inet_service : verdict; }}
  map nst_{proto} {{ type inet_service : verdict; }}
  set guarded_{proto} {{ type {addr} . inet_service; }}
  set allowed_{proto} {{ type {addr} . inet_service . {addr}; flags interval; }}
  map ep_{proto} {{ typeof {ip} daddr . {proto} dport . numgen random mod 65536 : {ip} daddr . {proto} dport; }}
  map npep_{proto} {{ typeof {proto} dport . numgen random mod 65536 : {ip} daddr . {proto} dport; }})";

constexpr std::string_view ipv4_affinity_of_protocol = R"(
  map aff_{proto} {{ type {addr} . {addr} . inet_service : {addr} . inet_service; size 262144;
    flags dynamic, timeout; }})";

constexpr std::string_view ipv6_affinity_of_protocol = R"(
  map rc_{proto} {{ type {addr} . inet_service : verdict; }}
  map nrc_{proto} {{ type inet_service : verdict; }})";

constexpr std::string_view inside_of_protocol = R"(
  chain inside_{proto} {{
    {ip} daddr . {proto} dport vmap @in_{proto}
    fib daddr type local {proto} dport vmap @inp_{proto}
  }})";

constexpr std::string_view guard_of_protocol = R"(
    {ip} daddr . {proto} dport @guarded_{proto} {ip} daddr . {proto} dport . {ip} saddr != @allowed_{proto} drop)";

constexpr std::string_view lookup_of_protocol = R"(
    {ip} daddr . {proto} dport vmap @svc_{proto}
    meta l4proto {proto} fib daddr type local {proto} dport vmap @np_{proto})";

constexpr std::string_view learn_of_protocol = R"(
    meta l4proto {proto} ct original {ip} daddr . ct original proto-dst vmap @st_{proto}
    meta l4proto {proto} ct original proto-dst vmap @nst_{proto})";

constexpr std::string_view refusals_of_protocol = R"(
    {ip} daddr . {proto} dport vmap @no_{proto}
    meta l4proto {proto} fib daddr type local {proto} dport vmap @nonp_{proto})";

/// Services go before hostPort rules, which match every local address and so also that of the cluster DNS. TCP clients
/// are refused by a reset: of an ICMP error that comes while the kernel still is in `connect` it takes no notice, and
/// tries again a second later. The address of the cluster's DNS is inside the Service CIDR and is local to the node.
/// Filter chains see every packet, so they test its state first. NAT chains see only the first packet of a connection.
constexpr std::string_view table_layout = R"(table {ip} {table} {{{maps}
  set hairpin {{ type {addr} . {addr}; }}
  set vips {{ type {addr}; flags interval; elements = {{ {services} }}; }}
  chain refuse {{ meta l4proto tcp reject with tcp reset; reject; }}{inside}
  chain inside {{
    meta l4proto tcp goto inside_tcp
    meta l4proto udp goto inside_udp
  }}
  chain services {{{skip}{guards}
    {ip} saddr != {pods} {ip} daddr @vips meta mark set meta mark or 0x4000
    {ip} saddr {pods} jump inside
    {ip} saddr != {pods} fib saddr type local jump inside{lookups}
  }}
  chain refusals {{{skip}{refusals}
    {ip} daddr @vips fib daddr type != local goto refuse
  }}
  chain learn {{{learn}
  }}
  chain pre {{ type nat hook prerouting priority dstnat - 1; jump services; }}
  chain out {{ type nat hook output priority -101; jump services; }}
  chain post {{ type nat hook postrouting priority srcnat;
    meta mark and 0x4000 == 0x4000 meta mark set meta mark xor 0x4000 masquerade fully-random
    {ip} saddr . {ip} daddr @hairpin masquerade
  }}
  chain learn_in {{ type nat hook input priority -10; ct status dnat jump learn; }}
  chain learn_post {{ type nat hook postrouting priority srcnat - 10; ct status dnat jump learn; }}
  chain rej_in {{ type filter hook input priority filter;{loopback}
    ct state new jump refusals
  }}
  chain rej_forward {{ type filter hook forward priority filter; ct state new jump refusals; }}
  chain rej_out {{ type filter hook output priority filter; ct state new jump refusals; }}
}}
)";

/// Node ports on 127.0.0.1 need route_localnet, which by itself would let neighbours send to loopback addresses.
constexpr std::string_view guard_ipv4_loopback = R"(
    ip daddr 127.0.0.0/8 ip saddr != 127.0.0.0/8 iifname != "lo" ct state { new, invalid } drop)";
/// IPv6 has no such setting, so a translated connection to ::1 would hang.
constexpr std::string_view skip_ipv6_loopback = "\n    ip6 daddr ::1 return";

std::string for_both(std::string_view text, ip_family family) {
  std::string out;
  for (const auto* proto : {"tcp", "udp"})
    out += fmt::format(fmt::runtime(text), fmt::arg("proto", proto), fmt::arg("ip", keyword_of(family)),
                       fmt::arg("addr", address_type_of(family)));
  return out;
}

/// A rule that leaves the chain for packets to the node's own ports.
std::string skip_own_ports(const table_config& c) {
  std::set<std::uint16_t> ports(c.own_ports.begin(), c.own_ports.end());
  ports.erase(0);
  if (ports.empty()) return {};
  return fmt::format("\n    tcp dport {{ {} }} fib daddr type local return", fmt::join(ports, ", "));
}

} // namespace

std::string table_name(std::string_view instance) {
  auto out = "troupe_" + std::string(instance);
  std::replace(out.begin(), out.end(), '-', '_');
  return out;
}

std::string no_table(std::string_view table, ip_family family) {
  // Deleting fails where there is nothing to delete.
  return fmt::format("add table {0} {1}\ndelete table {0} {1}\n", keyword_of(family), table);
}

bool has_rule(std::string_view listing, std::string_view table, std::string_view text, ip_family family) {
  auto begin = listing.find(fmt::format("table {} {} {{", keyword_of(family), table));
  if (begin == listing.npos) return false;
  auto content = listing.substr(begin, listing.find("\n}", begin) - begin);
  return content.find(text) != content.npos;
}

std::string fresh_table(const table_config& c) {
  using fmt::arg;
  const auto family = c.family();
  const bool v6 = family == ip_family::ipv6;
  const auto both = [family](std::string_view text) { return for_both(text, family); };
  return no_table(c.table, family) +
         fmt::format(
             fmt::runtime(table_layout), arg("ip", keyword_of(family)), arg("addr", address_type_of(family)),
             arg("table", c.table), arg("pods", c.cluster_cidr), arg("services", c.service_cidr),
             arg("maps", both(maps_of_protocol) + both(v6 ? ipv6_affinity_of_protocol : ipv4_affinity_of_protocol)),
             arg("inside", both(inside_of_protocol)), arg("guards", both(guard_of_protocol)),
             arg("lookups", both(lookup_of_protocol)), arg("refusals", both(refusals_of_protocol)),
             arg("learn", both(learn_of_protocol)), arg("loopback", v6 ? "" : guard_ipv4_loopback),
             arg("skip", skip_own_ports(c).append(v6 ? skip_ipv6_loopback : "")));
}

std::string chain_name(const frontend& kind, const balance& to) {
  return fmt::format("{}{}{}{}{}_{}", kind.udp ? "udp" : "tcp", kind.is_node_port() ? "n" : "", kind.inside ? "i" : "",
                     to.sticky_seconds > 0 ? "s" : "", to.masquerade ? "m" : "", to.endpoints.size());
}

std::string learn_chain_name(bool udp, std::uint32_t seconds) {
  return fmt::format("learn_{}_{}", udp ? "udp" : "tcp", seconds);
}

std::string add_learn_chain(std::string_view table, bool udp, std::uint32_t seconds) {
  auto name = learn_chain_name(udp, seconds);
  // An entry that is there keeps its endpoint and lives on.
  return fmt::format(
      "add chain ip {0} {1}\nadd rule ip {0} {1} meta l4proto {2} update @aff_{2} {{ ip saddr . ct original "
      "ip daddr . ct original proto-dst timeout {3}s : ip daddr . {2} dport }}\n",
      table, name, udp ? "udp" : "tcp", seconds);
}

std::string add_chain(std::string_view table, const frontend& kind, const balance& to) {
  const auto ip = keyword_of(kind.address.family());
  const auto chain = fmt::format("{} {} {}", ip, table, chain_name(kind, to));
  const std::string_view proto = kind.udp ? "udp" : "tcp";
  const auto key = kind.is_node_port() ? fmt::format("{} dport", proto) : fmt::format("{} daddr . {} dport", ip, proto);
  // A rule inside the braces of a new chain would not see maps that exist.
  auto out = fmt::format("add chain {}\n", chain);
  if (to.masquerade)
    out += fmt::format("add rule {} {}meta mark set meta mark or 0x4000\n", chain,
                       kind.inside ? "fib saddr type local " : "");
  if (to.sticky_seconds > 0 && kind.address.v6)
    out += fmt::format("add rule {} {} vmap @{}_{}\n", chain, key, kind.is_node_port() ? "nrc" : "rc", proto);
  else if (to.sticky_seconds > 0)
    out += fmt::format("add rule {0} dnat ip to ip saddr . ip daddr . {1} dport map @aff_{1}\n", chain, proto);
  // Two rules of one address, one of them for clients inside, share a map: the inner one has the upper half of the
  // slots.
  out +=
      fmt::format("add rule {} dnat {} to {} . numgen random mod {}{} map @{}_{}\n", chain, ip, key,
                  to.endpoints.size(), kind.inside ? " offset 32768" : "", kind.is_node_port() ? "npep" : "ep", proto);
  return out;
}

} // namespace troupe::net::nftables
