#pragma once
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::net::netlink {

/// A route of the main table.
struct route {
  text::ip_address to;
  int bits = 0;
  text::ip_address via{};    ///< The next hop. If it is unspecified, the destination is on the link.
  std::uint32_t index = 0;   ///< of the interface; 0 for routes with several next hops
  text::ip_address source{}; ///< The preferred source address. If it is unspecified, the kernel chooses.
  std::uint32_t metric = 0;
  std::uint8_t protocol = 0; ///< who made it (RTPROT_*)
  bool unreachable = false;  ///< The route rejects packets, and has no interface.
  std::uint32_t first_hop_index = 0; ///< The interface of the first of several next hops
  bool operator==(const route&) const = default;
};

/// Returns the unicast routes, and optionally the unreachable ones.
[[nodiscard]] error_or<std::vector<route>> routes(bool with_unreachable = false);

/// Returns the source address of connections to `destination`, or nothing if no route leads there. Unlike `routes`,
/// this covers the rules and tables of policy routing, which VPNs use.
[[nodiscard]] error_or<std::optional<text::ip_address>> source_address_for(const text::ip_address& destination);

/// Adds the route, in place of one to the same destination with the same metric. An IPv4 next hop need not be in a
/// range of the interface.
[[nodiscard]] error_or<> put_route(const route& r);
[[nodiscard]] error_or<> add_default_route(std::uint32_t index, const text::ip_address& gateway);
/// Removes a route to this destination with this interface, metric and protocol; fine if there is none.
[[nodiscard]] error_or<> remove_route(const route& r);

} // namespace troupe::net::netlink
