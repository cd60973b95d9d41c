#pragma once
#include "net/nftables/ruleset.hpp"
#include <set>

/// Session affinity for IPv6. nft 1.0.6 aborts on a rule that updates a map whose key or value exceeds 16 bytes, so the
/// frontends cannot share one map as they do for IPv4. Each has two: from the client to the endpoint's address, and to
/// its port. The chain learn_NAME fills them, and the chain recall_NAME translates with them.
namespace troupe::net::nftables {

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

} // namespace troupe::net::nftables
