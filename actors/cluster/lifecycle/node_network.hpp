#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "policies/cluster/join/messages.hpp"

/// Fits a node to the IP families of its cluster at each start. `flags` is the configuration from the command line.
namespace troupe::actors::cluster {

/// Sets the node's address in each family from --node-ip or from the host, and the addresses that it listens on.
[[nodiscard]] tl::expected<void, std::string> choose_node_addresses(cluster_config& config, const cluster_config& flags,
                                                                    node_host& host);

/// Makes the node dual-stack if `cluster`, the settings from another API server, says so. A node with an API server
/// also follows its own flags, which is how the change begins. Then chooses the addresses.
[[nodiscard]] tl::expected<void, std::string> adopt_network(cluster_config& config,
                                                            const policies::joining::cluster_settings& cluster,
                                                            const cluster_config& flags, node_host& host);

/// The address of a host without a network.
inline constexpr const char* no_address = "127.0.0.1";

/// The address at which this host reaches its own server that listens on `listen_address`.
[[nodiscard]] std::string local_address(const std::string& listen_address);

} // namespace troupe::actors::cluster
