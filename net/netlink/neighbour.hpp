#pragma once
#include "net/netlink/link.hpp"
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include <string>
#include <vector>

namespace troupe::net::netlink {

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
