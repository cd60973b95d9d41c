#pragma once
#include "net/netlink/link.hpp"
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

/// A static neighbour of a device: packets to the next hop `ip` go to this hardware address.
struct neighbour {
  text::ip_address ip;
  hardware_address hardware{};
  bool operator==(const neighbour&) const = default;
};
/// A static entry of a VXLAN device's forwarding table: frames to this hardware address go to the node `ip`.
struct forwarding {
  hardware_address hardware{};
  text::ip_address ip;
  bool operator==(const forwarding&) const = default;
};

/// The permanent neighbours of a device.
[[nodiscard]] error_or<std::vector<neighbour>> neighbours(const std::string& device);
/// Replaces what was known of this address.
[[nodiscard]] error_or<> put_neighbour(const std::string& device, const neighbour& n);
/// Fine if it is not there.
[[nodiscard]] error_or<> remove_neighbour(const std::string& device, const text::ip_address& ip);

[[nodiscard]] error_or<std::vector<forwarding>> forwardings(const std::string& device);
/// In place of another node for this hardware address.
[[nodiscard]] error_or<> put_forwarding(const std::string& device, const forwarding& f);
/// Fine if it is not there.
[[nodiscard]] error_or<> remove_forwarding(const std::string& device, const forwarding& f);

} // namespace troupe::net::netlink
