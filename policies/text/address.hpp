#pragma once
#include "policies/text/ip.hpp"
#include <vector>

namespace troupe::policies::services {

using text::ip_address;
using text::ip_family;

/// Parses an address as Kubernetes writes it: without leading zeros, and not IPv4 mapped into IPv6.
[[nodiscard]] std::optional<ip_address> parse_address(std::string_view text) noexcept;
[[nodiscard]] inline std::string to_text(const ip_address& address) { return address.to_string(); }

/// A dual-stack setting is a comma-separated list with one address or CIDR for each family, the primary one first.
/// Returns the families in that order.
[[nodiscard]] std::vector<ip_family> families_in(std::string_view list);
/// Returns the item of such a list for one family, or an empty string.
[[nodiscard]] std::string item_for(ip_family family, std::string_view list);
[[nodiscard]] inline bool has_ipv6(std::string_view list) { return text::family_of(list) == ip_family::ipv6; }
[[nodiscard]] inline std::string_view primary_item(std::string_view list) { return list.substr(0, list.find(',')); }

} // namespace troupe::policies::services
