#pragma once
#include "net/nftables/ruleset.hpp"
#include <compare>
#include <functional>
#include <set>
#include <string>

/// Session affinity: the kernel remembers the endpoint of each client of a sticky frontend.
namespace troupe::net::nftables {

/// Returns the IPv4 map from a client, and the address and port that it connected to, to its endpoint.
[[nodiscard]] add_set affinity_map(bool udp);
/// The chain that remembers an IPv4 client's endpoint for so many seconds, such as "learn_tcp_10800".
[[nodiscard]] std::string learn_chain_name(bool udp, std::uint32_t seconds);
[[nodiscard]] transaction learn_chain(const std::string& table, bool udp, std::uint32_t seconds);

/// An endpoint that a sticky frontend no longer has. Address 0: of a node port, whatever address the client asked.
struct lost_endpoint {
  bool udp = false;
  ip_address address;
  std::uint16_t port = 0;
  endpoint was;
  auto operator<=>(const lost_endpoint&) const = default;
};

[[nodiscard]] std::set<lost_endpoint> lost_endpoints(const change& c);

/// Deletes those `clients` of an `affinity_map` that use a lost endpoint.
[[nodiscard]] transaction forget_affinity(const std::string& table, bool udp, const std::vector<element>& clients,
                                          const std::set<lost_endpoint>& lost);

// Session affinity for IPv6. nft 1.0.6 aborts on a rule that updates a map whose key or value exceeds 16 bytes, so the
// frontends cannot share one map as they do for IPv4. Each has two: from the client to the endpoint's address, and to
// its port. The chain learn_NAME fills them, and the chain recall_NAME translates with them.

struct client_maps {
  frontend owner;
  std::uint32_t seconds = 0;

  [[nodiscard]] std::string name() const;
  [[nodiscard]] add_set addresses() const;
  [[nodiscard]] add_set ports() const;
  [[nodiscard]] transaction create(const std::string& table) const;
  [[nodiscard]] transaction destroy(const std::string& table) const;
  /// Deletes those `clients` of the map `addresses` that use one of the `lost` endpoints.
  [[nodiscard]] transaction forget(const std::string& table, const std::vector<element>& clients,
                                   const std::set<ip_address>& lost) const;
  auto operator<=>(const client_maps&) const = default;
};

/// Returns the maps that these frontends need.
[[nodiscard]] std::set<client_maps> client_maps_of(const std::map<frontend, balance>& frontends);

/// Returns the addresses of the endpoints that a change takes from each frontend which keeps its maps.
[[nodiscard]] std::map<client_maps, std::set<ip_address>> lost_addresses(const change& c);

/// Returns the elements that a map has in the table that is about to be replaced.
using client_reader = std::function<std::vector<element>(const add_set& map)>;

/// Adds the clients of an old table to a new table with these frontends, which are of one family. Clients keep their
/// expiry. They are dropped if their frontend or endpoint is gone.
[[nodiscard]] transaction restore_affinity(const table_id& table, const client_reader& read,
                                           const std::map<frontend, balance>& frontends);

} // namespace troupe::net::nftables
