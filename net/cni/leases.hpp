#pragma once
#include "net/cni/plugin.hpp"
#include "policies/text/error.hpp"

namespace troupe::net::cni {

// The addresses of the built-in network. The files and their lock are those of the host-local plugin, which add-ons
// and earlier releases run on the same directory. All calls block.

/// Reserves one address in each CIDR, round robin. After a failure, the caller must call `release_addresses`.
[[nodiscard]] error_or<std::vector<text::ip_range>> reserve_addresses(const bridge_network& network,
                                                                      const attachment& to);
/// Succeeds if the attachment has no address.
[[nodiscard]] error_or<> release_addresses(const bridge_network& network, const attachment& to);

} // namespace troupe::net::cni
