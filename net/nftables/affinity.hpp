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

} // namespace troupe::net::nftables
