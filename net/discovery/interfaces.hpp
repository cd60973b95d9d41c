#pragma once
#include "policies/text/ip.hpp"
#include <cstdint>
#include <vector>

namespace troupe::net::discovery {

/// Where queries go. The group is of the site's own scope (RFC 2365), and with a time to live of 1 nothing leaves the
/// network that it is sent on.
struct group {
  text::ip_address address = 0xefff5452; ///< 239.255.84.82
  std::uint16_t port = 6442;
  std::vector<unsigned> interfaces;   ///< by index; empty: all that `multicast_interfaces` finds
};

/// Returns the group for IPv6 clusters: ff02::7472:6f75, which has link-local scope.
[[nodiscard]] group ipv6_group();

/// Indexes of the interfaces that are up, have an address of the family and do multicast, without loopback; in
/// ascending order, so that what the machine was built with comes before bridges of containers. Empty if the kernel
/// does not tell.
[[nodiscard]] std::vector<unsigned> multicast_interfaces(text::ip_family family = text::ip_family::ipv4);

} // namespace troupe::net::discovery
