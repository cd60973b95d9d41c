#pragma once
#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <tl/expected.hpp>

namespace troupe::net::netlink {

using ipv6_address = std::array<std::uint8_t, 16>;

/// Gives the interface an IPv6 address that the kernel takes away after `lease` unless it is given again. It can be
/// used at once, and is not chosen as the source of connections.
[[nodiscard]] tl::expected<void, std::string> lease_address(std::uint32_t index, const ipv6_address& ip,
                                                            std::chrono::seconds lease);
/// Fine if it is gone.
[[nodiscard]] tl::expected<void, std::string> end_lease(std::uint32_t index, const ipv6_address& ip);

} // namespace troupe::net::netlink
