#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "actors/cluster/lifecycle/step.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "policies/cluster/interface/join_messages.hpp"
#include "policies/text/error.hpp"

/// Fits a node to the IP families of its cluster at each start. `flags` is the configuration from the command line.
namespace troupe::actors::cluster {

[[nodiscard]] policies::cluster::address_request
address_request_of(const cluster_config& config, const cluster_config& flags, const node_list& records);

/// If the host's network cannot be read, this prints a warning and uses the flags or the recorded address.
[[nodiscard]] policies::cluster::address_choice addresses_on(node_host& host,
                                                             policies::cluster::address_request request = {});

/// Returns the address with which a node joins through `servers`.
[[nodiscard]] std::string address_for_joining(const cluster_config& flags,
                                              const std::vector<policies::joining::address>& servers, node_host& host);

/// Returns a message if the flags name an address or an interface that the host lacks. It may appear later.
[[nodiscard]] std::vector<std::string> address_warnings(const cluster_config& config, const cluster_config& flags,
                                                        node_host& host);

/// Sets the node's address in each family from --node-ip or from the host, and the addresses that it listens on.
[[nodiscard]] error_or<> choose_node_addresses(cluster_config& config, const cluster_config& flags, node_host& host);

/// Makes the node dual-stack if `cluster`, the settings from another API server, says so. A node with an API server
/// also follows its own flags, which is how the change begins. Then chooses the addresses.
[[nodiscard]] error_or<> adopt_network(cluster_config& config, const policies::joining::cluster_settings& cluster,
                                       const cluster_config& flags, node_host& host);

/// The address of a host without a network.
inline constexpr const char* no_address = "127.0.0.1";

/// The address at which this host reaches its own server that listens on `listen_address`.
[[nodiscard]] std::string local_address(const std::string& listen_address);

/// Reports a node address that the host does not have, and restarts the node when it must switch to another one.
[[nodiscard]] step_ptr address_step();

/// On a control-plane node, reports the linked nodes that do not respond at their own addresses. A link does not prove
/// that they do, because the other node opens it.
[[nodiscard]] step_ptr peer_address_step();

} // namespace troupe::actors::cluster
