#pragma once
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include <cstdint>
#include <string>

namespace troupe::net::dns {

/// Removes the cluster's DNS address from the loopback interface unless another node's server on this machine listens
/// on it. `own_port` is the port of the caller's server, or 0.
[[nodiscard]] error_or<> release_loopback_address(const text::ip_address& address, std::uint16_t own_port);

} // namespace troupe::net::dns
