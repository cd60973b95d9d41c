#include "net/nftables/rule.hpp"
#include <algorithm>
#include <array>
#include <bit>
#include <linux/netfilter/nf_tables.h>

namespace troupe::net::nftables {

namespace {

/// In the order of `data_type`.
constexpr auto data_types = std::to_array<type_info>({
    {"ipv4_addr", 7, 4, false},
    {"ipv6_addr", 8, 16, false},
    {"ether_addr", 9, 6, false},
    {"inet_service", 13, 2, false},
    {"inet_proto", 12, 1, false},
    {"nf_proto", 2, 1, false},
    {"icmpv6_type", 29, 1, false},
    {"tcp_flag", 15, 1, false},
    {"ifname", 41, 16, false},
    {"mark", 19, 4, true},
    {"integer", 4, 4, true},
    {"uid", 24, 4, true},
    {"ct_state", 26, 4, true},
    {"ct_status", 28, 4, true},
    {"fib_addrtype", 38, 4, true},
});

constexpr auto packet_fields = [] {
  using enum field_source;
  using type = data_type;
  return std::to_array<field_info>({
      {field::ip_saddr, "ip saddr", type::ipv4_addr, network, 12},
      {field::ip_daddr, "ip daddr", type::ipv4_addr, network, 16},
      {field::ip6_saddr, "ip6 saddr", type::ipv6_addr, network, 8},
      {field::ip6_daddr, "ip6 daddr", type::ipv6_addr, network, 24},
      {field::ether_saddr, "ether saddr", type::ether_addr, link, 6},
      {field::tcp_dport, "tcp dport", type::inet_service, transport, 2, proto_tcp},
      {field::udp_dport, "udp dport", type::inet_service, transport, 2, proto_udp},
      {field::sctp_dport, "sctp dport", type::inet_service, transport, 2, proto_sctp},
      {field::icmpv6_type, "icmpv6 type", type::icmpv6_type, transport, 0, proto_icmpv6},
      {field::sport, "th sport", type::inet_service, transport, 0},
      {field::dport, "th dport", type::inet_service, transport, 2},
      {field::tcp_flags, "tcp flags", type::tcp_flag, transport, 13},
      {field::l4proto, "meta l4proto", type::inet_proto, meta, NFT_META_L4PROTO},
      {field::nfproto, "meta nfproto", type::nf_proto, meta, NFT_META_NFPROTO},
      {field::iifname, "iifname", type::ifname, meta, NFT_META_IIFNAME},
      {field::oifname, "oifname", type::ifname, meta, NFT_META_OIFNAME},
      {field::mark, "meta mark", type::mark, meta, NFT_META_MARK},
      {field::user, "meta skuid", type::uid, meta, NFT_META_SKUID},
      {field::ct_state, "ct state", type::ct_state, conntrack, NFT_CT_STATE},
      {field::ct_status, "ct status", type::ct_status, conntrack, NFT_CT_STATUS},
      {field::ct_mark, "ct mark", type::mark, conntrack, NFT_CT_MARK},
      {field::original_ip_saddr, "ct original ip saddr", type::ipv4_addr, original, NFT_CT_SRC_IP},
      {field::original_ip_daddr, "ct original ip daddr", type::ipv4_addr, original, NFT_CT_DST_IP},
      {field::original_ip6_saddr, "ct original ip6 saddr", type::ipv6_addr, original, NFT_CT_SRC_IP6},
      {field::original_ip6_daddr, "ct original ip6 daddr", type::ipv6_addr, original, NFT_CT_DST_IP6},
      {field::original_dport, "ct original proto-dst", type::inet_service, original, NFT_CT_PROTO_DST},
      {field::saddr_type, "fib saddr type", type::fib_addrtype, route, NFTA_FIB_F_SADDR},
      {field::daddr_type, "fib daddr type", type::fib_addrtype, route, NFTA_FIB_F_DADDR},
      {field::random, "numgen random", type::integer, random, 0},
  });
}();

constexpr bool fields_are_in_order() {
  std::size_t index = 0;
  return std::ranges::all_of(packet_fields, [&](auto& each) { return static_cast<std::size_t>(each.id) == index++; });
}
static_assert(fields_are_in_order());

bool is_reversed(data_type type, bool sortable) {
  return std::endian::native == std::endian::little && info_of(type).is_host_order && !sortable;
}

} // namespace

const type_info& info_of(data_type type) { return data_types.at(static_cast<std::size_t>(type)); }
const field_info& info_of(field id) { return packet_fields.at(static_cast<std::size_t>(id)); }

std::optional<field> find_field(field_source source, std::uint32_t key) {
  for (const auto& each : packet_fields)
    if (each.source == source && each.key == key && each.protocol == 0) return each.id;
  return std::nullopt;
}

field saddr(ip_family family) { return family == ip_family::ipv6 ? field::ip6_saddr : field::ip_saddr; }
field daddr(ip_family family) { return family == ip_family::ipv6 ? field::ip6_daddr : field::ip_daddr; }
field original_saddr(ip_family family) {
  return family == ip_family::ipv6 ? field::original_ip6_saddr : field::original_ip_saddr;
}
field original_daddr(ip_family family) {
  return family == ip_family::ipv6 ? field::original_ip6_daddr : field::original_ip_daddr;
}

uint128 interface_number(std::string_view name) { return from_bytes(data_type::ifname, name); }

std::string to_bytes(data_type type, uint128 number, bool sortable) {
  std::string out(info_of(type).size, '\0');
  for (auto at = out.rbegin(); at != out.rend(); ++at, number >>= 8)
    *at = static_cast<char>(number & 0xff);
  if (is_reversed(type, sortable)) std::ranges::reverse(out);
  return out;
}

uint128 from_bytes(data_type type, std::string_view bytes, bool sortable) {
  std::string whole(bytes);
  whole.resize(info_of(type).size);
  if (is_reversed(type, sortable)) std::ranges::reverse(whole);
  uint128 out = 0;
  for (const char byte : whole)
    out = out << 8 | static_cast<unsigned char>(byte);
  return out;
}

bool interval::is_prefix() const {
  const auto host_bits = last - first;
  return (host_bits & (host_bits + 1)) == 0 && (first & host_bits) == 0;
}

interval addresses_of(std::string_view cidr) {
  if (const auto range = text::parse_cidr(cidr)) return {range->network().number(), range->last().number()};
  return text::parse_ip(cidr).value().number(); // NOLINT(bugprone-unchecked-optional-access): It throws.
}

std::vector<interval> merged(std::vector<interval> intervals) {
  std::ranges::sort(intervals);
  std::vector<interval> out;
  for (const auto& each : intervals)
    if (!out.empty() && each.first <= out.back().last)
      out.back().last = std::max(out.back().last, each.last);
    else
      out.push_back(each);
  return out;
}

operand operand::random(std::uint32_t modulus, std::uint32_t offset) {
  operand out(field::random);
  out.modulus = modulus;
  out.offset = offset;
  return out;
}

bool match::holds_for(uint128 number) const {
  number &= mask;
  return negated !=
         std::ranges::any_of(ranges, [&](auto& each) { return each.first <= number && number <= each.last; });
}

match is(operand left, interval range) { return {left, {range}}; }
match is_not(operand left, interval range) { return {left, {range}, true}; }
match has_any(field flags, std::uint32_t bits) { return {flags, {interval(0)}, true, bits}; }

} // namespace troupe::net::nftables
