#pragma once
#include "policies/proxy/interface/subnet.hpp"

/// Divides the cluster's pod CIDRs among nodes. A node gets a /24 of the IPv4 CIDR and a /64 of the IPv6 CIDR. Both
/// have the same index, so only the primary one is allocated and stored.
namespace troupe::policies::network {

[[nodiscard]] constexpr int node_cidr_bits(ip_family family) noexcept { return family == ip_family::ipv6 ? 64 : 24; }

/// Returns how many nodes fit into all CIDRs of the list, at most 65,536.
[[nodiscard]] std::uint32_t node_capacity(std::string_view cluster_cidrs);

[[nodiscard]] subnet node_cidr(const subnet& cluster, std::uint32_t index) noexcept;

/// Returns the list of a node's pod CIDRs, given its primary one. A CIDR that is not one of the cluster's stays alone.
[[nodiscard]] std::string node_cidrs(std::string_view cluster_cidrs, std::string_view primary);

} // namespace troupe::policies::network
