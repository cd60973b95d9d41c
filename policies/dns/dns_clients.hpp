#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/text/address.hpp"
#include <set>
#include <utility>

namespace troupe::policies::services {

struct client_route {
  text::ip_range destination;
  ip_address gateway;
  bool is_uplink = false; ///< The device has the node's address or a default route.
};

/// The source addresses from which a host accepts DNS queries on its node address. Without this check, the server would
/// be an open resolver for the LAN.
struct dns_clients {
  std::vector<std::pair<ip_address, ip_address>> ranges; ///< First and last addresses
  std::set<ip_address> hosts;

  [[nodiscard]] bool admits(const ip_address& address) const;
  /// A network plugin can give pods addresses from its own pool, which the API does not know. Such an address is
  /// private, and its most specific route leads to a host of the cluster or does not use an uplink.
  [[nodiscard]] bool admits_by_route(const ip_address& address, const std::vector<client_route>& routes) const;
};

/// Admits the dual-stack lists of CIDRs, the members of the cluster, and the Nodes, which include those with another
/// kubelet.
[[nodiscard]] dns_clients dns_clients_of(const std::vector<std::string>& cidrs,
                                         const std::vector<cluster::node_record>& members,
                                         const api::object_table& nodes);

/// Returns the IP addresses in a Node's status. `node` may be null.
[[nodiscard]] std::set<ip_address> node_addresses(const api::object* node);

} // namespace troupe::policies::services
