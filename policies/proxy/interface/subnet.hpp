#pragma once
#include "policies/text/address.hpp"

namespace troupe::policies::network {

using text::ip_address;
using text::ip_family;

/// A CIDR without host bits. It contains only addresses of its own family.
struct subnet {
  ip_address base;
  int bits = 0;

  [[nodiscard]] ip_family family() const noexcept { return base.family(); }
  [[nodiscard]] bool contains(const ip_address& address) const noexcept;
  [[nodiscard]] bool contains(const subnet& other) const noexcept;
  [[nodiscard]] bool overlaps(const subnet& other) const noexcept;
  /// The address of the range's gateway, as the bridge of a node's pods has it.
  [[nodiscard]] ip_address first_host() const noexcept { return base.plus(bits < base.bits() ? 1 : 0); }
  [[nodiscard]] ip_address last() const noexcept { return text::ip_range{base, bits}.last(); }
  auto operator<=>(const subnet&) const = default;
};

/// Returns the CIDR of this length that contains the address.
[[nodiscard]] subnet subnet_of(const ip_address& address, int bits) noexcept;
[[nodiscard]] inline subnet single_address(const ip_address& address) noexcept { return {address, address.bits()}; }
/// Parses "10.244.1.0/24" or "fd00:10:244:1::/64". Rejects host bits and leading zeros.
[[nodiscard]] std::optional<subnet> parse_subnet(std::string_view text) noexcept;
/// Returns the valid items of a comma-separated list.
[[nodiscard]] std::vector<subnet> parse_subnets(std::string_view list);
[[nodiscard]] std::string to_text(const subnet& s);

// Divides the cluster's pod CIDRs among nodes. A node gets a /24 of the IPv4 CIDR and a /64 of the IPv6 CIDR. Both
// have the same index, so only the primary one is allocated and stored.

[[nodiscard]] constexpr int node_cidr_bits(ip_family family) noexcept { return family == ip_family::ipv6 ? 64 : 24; }

/// Returns how many nodes fit into all CIDRs of the list, at most 65,536.
[[nodiscard]] std::uint32_t node_capacity(std::string_view cluster_cidrs);

[[nodiscard]] subnet node_cidr(const subnet& cluster, std::uint32_t index) noexcept;

/// Returns the list of a node's pod CIDRs, given its primary one. A CIDR that is not one of the cluster's stays alone.
[[nodiscard]] std::string node_cidrs(std::string_view cluster_cidrs, std::string_view primary);

} // namespace troupe::policies::network
