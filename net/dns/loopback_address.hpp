#pragma once
#include <cstdint>
#include <string>
#include <tl/expected.hpp>

namespace troupe::net::dns {

/// Gives the loopback interface of the calling thread's network namespace an IPv4 address (host byte order, /32), so
/// that a server of this machine can listen on it and containers reach it through their gateway. Fine if it is there.
[[nodiscard]] tl::expected<void, std::string> add_loopback_address(std::uint32_t address);
/// Fine if it is not there.
[[nodiscard]] tl::expected<void, std::string> remove_loopback_address(std::uint32_t address);
/// Removes the cluster's DNS address unless another node's server on this machine listens on it. `own_port` is the port
/// of the caller's server, or 0.
[[nodiscard]] tl::expected<void, std::string> release_loopback_address(std::uint32_t address, std::uint16_t own_port);

} // namespace troupe::net::dns
