#pragma once
#include "net/firewall/rule_builder.hpp"

namespace troupe::net::firewall {

/// Reads a match extension of iptables, which iptables-nft embeds in a rule as the kernel's structure `info`.
void read_xtables_match(rule_builder& to, std::string_view name, std::uint32_t revision, std::string_view info);

} // namespace troupe::net::firewall
