#pragma once
#include "policies/api/services/backends.hpp"
#include <map>
#include <set>

/// What a node does with traffic to services.
namespace troupe::policies::services {

enum class protocol : std::uint8_t { tcp, udp };

/// Whose traffic a rule is for. A service with the external policy Local has two rules for its outside addresses:
/// clients inside the cluster are balanced over all endpoints, others over those of the node.
enum class client : std::uint8_t { any, inside };

/// Where traffic arrives.
struct frontend {
  protocol proto = protocol::tcp;
  client from = client::any;
  ip_address address; ///< Unspecified for a node port, which is on all addresses of the node in that family
  std::uint16_t port = 0;
  auto operator<=>(const frontend&) const = default;
};

/// What happens where there is no endpoint: clients learn at once, or, where other nodes have endpoints, try again.
enum class when_empty : std::uint8_t { reject, drop };

struct route {
  std::vector<endpoint> endpoints; ///< sorted
  /// Session affinity ClientIP: a client stays with its endpoint until it was silent for so long; 0: none.
  std::uint32_t sticky_seconds = 0;
  bool masquerade = false;         ///< endpoints see the node's address, so that answers come back through it
  when_empty otherwise = when_empty::reject;
  /// First and last addresses of the clients that are let in, sorted and apart; nothing: all are.
  std::optional<std::vector<std::pair<ip_address, ip_address>>> sources{};
  bool yields = false; ///< other claims to the same frontend go first; set for external IPs, which anyone can choose
  bool operator==(const route&) const = default;
};

struct service_routes {
  std::map<frontend, route> routes;
  /// Endpoints on this node: where such a one reaches itself through a service, it must not see its own address.
  std::set<ip_address> hairpins;
  std::map<std::string, std::string> problems{}; ///< why parts of the Service are not served, by event reason
};

/// The number of kernel entries for one Service. Above it, each frontend gets a subset of the endpoints.
inline constexpr std::size_t service_entries_max = 100'000;

struct reserved_addresses;
class node_port_index;

struct routes_view {
  std::string_view node; ///< this one's name
  ip_address dns_address{};  ///< the node answers it itself: without endpoints there is no rule for it
  ip_address node_address{};
  const reserved_addresses* reserved = nullptr; ///< null: nothing is reserved
  bool local_dns = false; ///< `dns_routes` apply, so the built-in DNS servers of other hosts are not used
  std::string_view zone{}; ///< The node's label topology.kubernetes.io/zone.
  ip_address secondary_node_address{};
  /// Set while pods cannot reach the host at `node_address`. This local address then replaces it in endpoints.
  std::optional<ip_address> fallback_address{};
  std::uint16_t api_port = 0; ///< Of the API server in this process, or 0
  const node_port_index* node_ports = nullptr;
};

/// A service with this label has no endpoints of its own: each node brings its traffic to itself, at the node port,
/// where the proxy of Gateways listens.
inline constexpr std::string_view node_proxy_label = "troupe.dev/served-by-nodes";

/// The rules of one service. Empty for headless ones, for ExternalName, and for those with the label
/// service.kubernetes.io/service-proxy-name, which another proxy serves.
[[nodiscard]] service_routes routes_of(const api::object& service, const std::vector<api::object_ptr>& slices,
                                       const routes_view& view);

/// The rules that send port 53 of the cluster DNS address to the port on which the node's DNS server listens.
[[nodiscard]] service_routes dns_routes(const ip_address& address, std::uint16_t port);

} // namespace troupe::policies::services
