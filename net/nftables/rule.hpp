#pragma once
#include "policies/text/ip.hpp"
#include <chrono>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

/// The statements of nftables rules, as far as Troupe uses them.
namespace troupe::net::nftables {

using text::ip_address;
using text::ip_family;
using text::uint128;

enum class data_type : std::uint8_t {
  ipv4_addr,
  ipv6_addr,
  ether_addr,
  inet_service,
  inet_proto,
  nf_proto,
  icmpv6_type,
  tcp_flag,
  ifname,
  mark,
  integer,
  uid,
  ct_state,
  ct_status,
  fib_addrtype
};

struct type_info {
  std::string_view name;
  std::uint32_t id; ///< The number by which `nft` recognizes the type of a set
  std::uint32_t size;
  bool is_host_order;

  [[nodiscard]] uint128 max() const { return ~uint128{0} >> (128 - 8 * size); }
};
[[nodiscard]] const type_info& info_of(data_type type);

/// A property of a packet. Those that start with `original` belong to the first packet of its connection.
enum class field : std::uint8_t {
  ip_saddr,
  ip_daddr,
  ip6_saddr,
  ip6_daddr,
  ether_saddr,
  tcp_dport,
  udp_dport,
  sctp_dport,
  icmpv6_type,
  sport,
  dport,
  tcp_flags,
  l4proto,
  nfproto,
  iifname,
  oifname,
  mark,
  user,
  ct_state,
  ct_status,
  ct_mark,
  original_ip_saddr,
  original_ip_daddr,
  original_ip6_saddr,
  original_ip6_daddr,
  original_dport,
  saddr_type,
  daddr_type,
  random
};

enum class field_source : std::uint8_t { link, network, transport, meta, conntrack, original, route, random };

struct field_info {
  field id;
  std::string_view name; ///< In the syntax of `nft`
  data_type type;
  field_source source;
  std::uint32_t key;         ///< The offset in the header, or the kernel's key
  std::uint8_t protocol = 0; ///< The transport protocol that the field implies
};
[[nodiscard]] const field_info& info_of(field id);
[[nodiscard]] std::optional<field> find_field(field_source source, std::uint32_t key);

[[nodiscard]] field saddr(ip_family family);
[[nodiscard]] field daddr(ip_family family);
[[nodiscard]] field original_saddr(ip_family family);
[[nodiscard]] field original_daddr(ip_family family);

// Values of fields, as the kernel defines them.
inline constexpr std::uint8_t proto_tcp = 6, proto_udp = 17, proto_icmpv6 = 58, proto_sctp = 132;
inline constexpr std::uint32_t state_invalid = 1, state_established = 2, state_related = 4, state_new = 8,
                               state_untracked = 64;
inline constexpr std::uint32_t status_dnat = 32;
inline constexpr std::uint32_t route_unicast = 1, route_local = 2;
[[nodiscard]] constexpr std::uint8_t nfproto_of(ip_family family) { return family == ip_family::ipv6 ? 10 : 2; }
/// Returns the 16 bytes of an interface name as a number.
[[nodiscard]] uint128 interface_number(std::string_view name);

/// Returns the bytes that the kernel compares. `sortable` selects network byte order for every type.
[[nodiscard]] std::string to_bytes(data_type type, uint128 number, bool sortable = false);
/// Missing bytes at the end count as zeros.
[[nodiscard]] uint128 from_bytes(data_type type, std::string_view bytes, bool sortable = false);

/// Includes both ends.
struct interval {
  uint128 first = 0, last = 0;

  interval(uint128 only) : first(only), last(only) {}
  interval(uint128 from, uint128 to) : first(from), last(to) {}
  /// Whether the interval has exactly the numbers that share some leading bits.
  [[nodiscard]] bool is_prefix() const;
  auto operator<=>(const interval&) const = default;
};
/// Accepts an address or a CIDR. Throws `std::bad_optional_access` for other text, so validate input first.
[[nodiscard]] interval addresses_of(std::string_view cidr);
/// Sorts the intervals, and joins those that overlap.
[[nodiscard]] std::vector<interval> merged(std::vector<interval> intervals);

struct operand {
  field id;
  std::uint32_t modulus = 0, offset = 0; ///< Of `field::random`

  operand(field of) : id(of) {}
  [[nodiscard]] static operand random(std::uint32_t modulus, std::uint32_t offset = 0);
  [[nodiscard]] data_type type() const { return info_of(id).type; }
  bool operator==(const operand&) const = default;
};
using operands = std::vector<operand>;

inline constexpr uint128 all_bits = ~uint128{0};

/// Continues if the operand's bits in `mask` are in one of the ranges.
struct match {
  operand left;
  std::vector<interval> ranges;
  bool negated = false;
  uint128 mask = all_bits;

  [[nodiscard]] bool holds_for(uint128 number) const;
  bool operator==(const match&) const = default;
};
[[nodiscard]] match is(operand left, interval range);
[[nodiscard]] match is_not(operand left, interval range);
[[nodiscard]] match has_any(field flags, std::uint32_t bits);

/// Continues if a named set has the key.
struct lookup {
  operands key;
  std::string set;
  bool negated = false;
  bool operator==(const lookup&) const = default;
};

enum class verdict_kind : std::uint8_t { accept, drop, jump, go_to, leave };
struct verdict {
  verdict_kind kind = verdict_kind::accept;
  std::string chain{};

  [[nodiscard]] static verdict accept() { return {verdict_kind::accept}; }
  [[nodiscard]] static verdict drop() { return {verdict_kind::drop}; }
  [[nodiscard]] static verdict leave() { return {verdict_kind::leave}; }
  [[nodiscard]] static verdict jump(std::string to) { return {verdict_kind::jump, std::move(to)}; }
  [[nodiscard]] static verdict go_to(std::string to) { return {verdict_kind::go_to, std::move(to)}; }
  bool operator==(const verdict&) const = default;
};

/// Takes the verdict from a map.
struct verdict_map {
  operands key;
  std::string map;
  bool operator==(const verdict_map&) const = default;
};

/// Sets or inverts bits of the packet's mark.
struct change_mark {
  std::uint32_t bits = 0;
  bool inverts = false;
  bool operator==(const change_mark&) const = default;
};

/// Masquerades the connection.
struct source_nat {
  bool is_fully_random = false;
  bool operator==(const source_nat&) const = default;
};

/// Takes the new destination from a map. Without a `port_map`, that map has both the address and the port.
struct destination_nat {
  ip_family family = ip_family::ipv4;
  operands key;
  std::string map;
  std::string port_map{};
  bool operator==(const destination_nat&) const = default;
};

/// Responds with a TCP reset, or with the ICMP error "port unreachable".
struct reject {
  bool with_reset = false;
  bool operator==(const reject&) const = default;
};

struct rate_limit {
  std::uint32_t per_second = 0, burst = 0;
  bool operator==(const rate_limit&) const = default;
};

/// Adds an element to a dynamic set or map, or renews its timeout.
struct update_set {
  std::string set;
  operands key;
  operands data{};
  std::chrono::milliseconds timeout{}; ///< 0 selects that of the set.
  std::optional<rate_limit> limit{};   ///< Applies to each element separately.
  bool operator==(const update_set&) const = default;
};

/// Sends the packet to an NFLOG group.
struct log_packet {
  std::string prefix;
  std::uint16_t group = 0;
  bool operator==(const log_packet&) const = default;
};

struct counter {
  bool operator==(const counter&) const = default;
};

using statement = std::variant<match, lookup, verdict, verdict_map, change_mark, source_nat, destination_nat, reject,
                               rate_limit, update_set, log_packet, counter>;
using statements = std::vector<statement>;

} // namespace troupe::net::nftables
