#pragma once
#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <tl/expected.hpp>
#include <vector>

namespace troupe::net::netlink {

/// An IPv4 address of an interface, in host byte order.
struct address {
  std::uint32_t index = 0; ///< of the interface
  std::uint32_t ip = 0;
  int bits = 32;
  bool permanent = true; ///< false: it has a lifetime, as after DHCP
};

/// All IPv4 addresses of the calling thread's network namespace.
[[nodiscard]] tl::expected<std::vector<address>, std::string> addresses();
/// Fine if it is there.
[[nodiscard]] tl::expected<void, std::string> add_address(const std::string& device, std::uint32_t ip, int bits);
/// Succeeds if the address is already gone.
[[nodiscard]] tl::expected<void, std::string> remove_address(const address& assigned);

using ipv6_address = std::array<std::uint8_t, 16>;

/// Adds a single address that the kernel removes after `lease` unless it is added again. It can be used at once, and is
/// not chosen as the source of connections to other hosts. An IPv4 address is given as ::ffff:a.b.c.d.
[[nodiscard]] tl::expected<void, std::string> lease_address(std::uint32_t index, const ipv6_address& ip,
                                                            std::chrono::seconds lease);
/// Fine if it is gone.
[[nodiscard]] tl::expected<void, std::string> end_lease(std::uint32_t index, const ipv6_address& ip);

} // namespace troupe::net::netlink
