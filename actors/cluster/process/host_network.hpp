#pragma once
#include "policies/cluster/node_address.hpp"

/// Implements the methods of `node_host` for the network of this machine. The functions throw a `command_error`.
namespace troupe::actors::cluster {

[[nodiscard]] policies::cluster::host_network read_host_network(const std::vector<text::ip_address>& peers);
[[nodiscard]] bool host_network_changed();
[[nodiscard]] std::string probe_host(const std::string& address, std::uint16_t port);

} // namespace troupe::actors::cluster
