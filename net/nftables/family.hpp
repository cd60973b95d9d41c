#pragma once
#include "policies/text/ip.hpp"

namespace troupe::net::nftables {

using text::ip_address;
using text::ip_family;

/// Returns the word that names both the family of a table and the header in a match.
[[nodiscard]] constexpr std::string_view keyword_of(ip_family f) noexcept {
  return f == ip_family::ipv6 ? "ip6" : "ip";
}
[[nodiscard]] constexpr std::string_view address_type_of(ip_family f) noexcept {
  return f == ip_family::ipv6 ? "ipv6_addr" : "ipv4_addr";
}

} // namespace troupe::net::nftables
