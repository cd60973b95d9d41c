#pragma once
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"

/// The sysctls that make the calling thread's network namespace a router.
namespace troupe::net::netlink {

/// Sets a file below /proc/sys/net, such as "ipv4/ip_forward". If it has the value already, it may be read-only.
[[nodiscard]] error_or<> set_sysctl(std::string_view path, std::string_view value);

/// An IPv6 router ignores router advertisements and drops the routes that it has learned from them. To keep the host's
/// default route, this first sets accept_ra to 2 on the interfaces that accept advertisements.
[[nodiscard]] error_or<> enable_forwarding(text::ip_family family);

/// Prepares one of Troupe's own devices for IPv6: pods must not advertise routes to the host, and the link-local
/// address is needed at once.
[[nodiscard]] error_or<> prepare_ipv6_device(const std::string& name);

/// Returns whether new interfaces can have IPv6 addresses.
[[nodiscard]] bool has_ipv6();

} // namespace troupe::net::netlink
