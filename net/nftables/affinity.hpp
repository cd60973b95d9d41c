#pragma once
#include "net/nftables/ruleset.hpp"
#include <compare>
#include <set>
#include <string>
#include <string_view>

/// What is to be forgotten of the IPv4 clients of sticky frontends.
namespace troupe::net::nftables {

/// An endpoint that a sticky frontend no longer has. Address 0: of a node port, whatever address the client asked.
struct lost_endpoint {
  bool udp = false;
  ip_address address;
  std::uint16_t port = 0;
  endpoint was;
  auto operator<=>(const lost_endpoint&) const = default;
};

[[nodiscard]] std::set<lost_endpoint> lost_endpoints(const change& c);

/// Returns the elements in the output of `list map`.
[[nodiscard]] std::vector<std::string_view> listed_elements(std::string_view listing);

/// Prints the memory of one protocol.
[[nodiscard]] std::string list_affinity(std::string_view table, bool udp);

/// Commands that forget those entries of a listing that lead to lost endpoints; empty if there are none.
[[nodiscard]] std::string forget_affinity(std::string_view table, bool udp, std::string_view listing,
                                          const std::set<lost_endpoint>& lost);

// Session affinity for IPv6. nft 1.0.6 aborts on a rule that updates a map whose key or value exceeds 16 bytes, so the
// frontends cannot share one map as they do for IPv4. Each has two: from the client to the endpoint's address, and to
// its port. The chain learn_NAME fills them, and the chain recall_NAME translates with them.

struct client_maps {
  frontend owner;
  std::uint32_t seconds = 0;

  [[nodiscard]] std::string name() const;
  /// These return nft commands.
  [[nodiscard]] std::string create(std::string_view table) const;
  [[nodiscard]] std::string destroy(std::string_view table) const;
  [[nodiscard]] std::string list(std::string_view table) const;
  /// Removes the clients in the output of `list` that use one of the `lost` endpoints. Empty if there are none.
  [[nodiscard]] std::string forget(std::string_view table, std::string_view listing,
                                   const std::set<ip_address>& lost) const;
  auto operator<=>(const client_maps&) const = default;
};

/// Returns the maps that these frontends need.
[[nodiscard]] std::set<client_maps> client_maps_of(const std::map<frontend, balance>& frontends);

/// Returns the addresses of the endpoints that a change takes from each frontend which keeps its maps.
[[nodiscard]] std::map<client_maps, std::set<ip_address>> lost_addresses(const change& c);

/// Returns commands that add the clients in the output of `list table` to a new table with these frontends, which are
/// of one family. Clients keep their expiry. They are dropped if their frontend or endpoint is gone.
[[nodiscard]] std::string restore_affinity(std::string_view table, std::string_view listing,
                                           const std::map<frontend, balance>& frontends);

} // namespace troupe::net::nftables
