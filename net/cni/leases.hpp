#pragma once
#include "net/cni/config.hpp"

/// The addresses of the built-in network. The files and their lock are those of the host-local plugin, which add-ons
/// and earlier releases run on the same directory. All calls block.
namespace troupe::net::cni {

/// Reserves one address in each CIDR, round robin. After a failure, the caller must call `release_addresses`.
[[nodiscard]] tl::expected<std::vector<text::ip_range>, std::string> reserve_addresses(const bridge_network& network,
                                                                                       const attachment& to);
/// Succeeds if the attachment has no address.
[[nodiscard]] tl::expected<void, std::string> release_addresses(const bridge_network& network, const attachment& to);

} // namespace troupe::net::cni
