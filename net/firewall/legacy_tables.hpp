#pragma once
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include <vector>

/// Runs iptables-legacy, whose tables the kernel keeps beside those of nftables. Both functions block.
namespace troupe::net::firewall {

struct legacy_listing {
  text::ip_family family;
  std::string table;
  error_or<std::string> rules; ///< The output of `iptables-legacy -t TABLE -S`
};
/// Lists the tables that can drop packets, in this network namespace. Most hosts have none.
[[nodiscard]] std::vector<legacy_listing> list_legacy_filters();

/// `commands` is input for `iptables-legacy-restore --noflush`.
[[nodiscard]] error_or<> change_legacy_filter(text::ip_family family, const std::string& commands);

} // namespace troupe::net::firewall
