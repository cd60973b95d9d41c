#pragma once
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include <chrono>
#include <vector>

namespace troupe::net::netlink {

using text::ip_address;

/// An address of an interface.
struct address {
  std::uint32_t index = 0; ///< of the interface
  ip_address ip;
  int bits = 32;
  bool permanent = true; ///< false: it has a lifetime, as after DHCP
  bool temporary = false;  ///< An IPv6 privacy address
  bool tentative = false;  ///< Duplicate address detection has not succeeded.
  bool duplicate = false;  ///< That detection has failed.
  bool deprecated = false; ///< Its preferred lifetime is over.
  bool host_scope = false; ///< Only this host can use it.
};

/// All addresses of the calling thread's network namespace.
[[nodiscard]] error_or<std::vector<address>> addresses();

/// Succeeds if the address is already there. An IPv6 address skips duplicate address detection and is usable at once.
[[nodiscard]] error_or<> add_address(const std::string& device, const ip_address& ip, int bits);
/// Adds a single address to the loopback interface. It is not chosen as the source of connections to other hosts.
[[nodiscard]] error_or<> add_loopback_address(const ip_address& ip);
/// Succeeds if the address is already gone.
[[nodiscard]] error_or<> remove_address(const address& assigned);

/// Adds a single address that the kernel removes after `lease` unless it is added again. It can be used at once, and is
/// not chosen as the source of connections to other hosts.
[[nodiscard]] error_or<> lease_address(std::uint32_t index, const ip_address& ip, std::chrono::seconds lease);

} // namespace troupe::net::netlink
