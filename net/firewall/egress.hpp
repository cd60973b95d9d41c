#pragma once
#include "net/firewall/traffic.hpp"

/// Restrictions of outgoing traffic, such as the kill switch of a VPN, are in chains at the output hook. Packets of
/// pods are forwarded and never pass that hook, so Troupe copies those chains into a table of its own. The copies see
/// packets after masquerading, when they look like those of the host.
namespace troupe::net::firewall {

[[nodiscard]] nftables::table_id egress_table(std::string_view instance);

struct egress_plan {
  nftables::transaction commands;   ///< They replace the table. Empty if the host restricts nothing.
  std::vector<std::string> skipped; ///< Names the rules that matter but cannot be copied.
};
[[nodiscard]] egress_plan plan_egress(std::string_view instance, const std::vector<filter>& filters,
                                      const cluster_traffic& traffic);

} // namespace troupe::net::firewall
