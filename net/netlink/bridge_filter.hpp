#pragma once
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

/// Packets between the ports of the pods' bridge must pass nftables. Otherwise, network policies miss them, and the
/// response of a Service's endpoint on the same node bypasses NAT. These functions block, and work in the network
/// namespace of the calling thread.
namespace troupe::net::netlink {

/// Loads the kernel module br_netfilter, without an effect on any bridge. The error names the fix.
[[nodiscard]] error_or<> load_bridge_filter();

/// Succeeds if that module is loaded or installed. It loads nothing.
[[nodiscard]] error_or<> find_bridge_filter();

/// Filters one bridge, if it exists.
[[nodiscard]] error_or<> filter_bridge(const std::string& name);

/// Filters all bridges of the host. CNI plugins expect this, and their bridge is unknown.
[[nodiscard]] error_or<> filter_all_bridges();

/// Explains the missing module. `error` is modprobe's, or empty if modprobe is not installed.
[[nodiscard]] std::string bridge_filter_advice(std::string_view error);

} // namespace troupe::net::netlink
