#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "policies/cluster/join/messages.hpp"

/// Fits a node to the IP families of its cluster at each start. `flags` is the configuration from the command line.
namespace troupe::tools {

/// Sets the node's address in each family from --node-ip or from the host, and the addresses that it listens on.
[[nodiscard]] tl::expected<void, std::string> choose_node_addresses(actors::cluster::cluster_config& config,
                                                                    const actors::cluster::cluster_config& flags);

/// Makes the node dual-stack if `cluster`, the settings from another API server, says so. A node with an API server
/// also follows its own flags, which is how the change begins. Then chooses the addresses.
[[nodiscard]] tl::expected<void, std::string> adopt_network(actors::cluster::cluster_config& config,
                                                            const policies::joining::cluster_settings& cluster,
                                                            const actors::cluster::cluster_config& flags);

} // namespace troupe::tools
