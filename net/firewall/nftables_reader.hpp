#pragma once
#include "net/firewall/filter.hpp"
#include "policies/text/error.hpp"

namespace troupe::net::firewall {

/// Reads the chains of a table that packets can reach from the hooks input, forward and output, except for NAT. This
/// includes the rules of iptables-nft. Blocks.
[[nodiscard]] error_or<filter> read_filter(const nftables::table_id& table);

} // namespace troupe::net::firewall
