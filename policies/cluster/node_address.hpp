#pragma once
#include "policies/proxy/interface/subnet.hpp"
#include <chrono>

/// Chooses the addresses of a node from the network configuration of its host.
namespace troupe::policies::cluster {

struct host_address {
  text::ip_address ip{};
  int bits = 0;
  std::string interface{};
  bool has_carrier = true;
  bool temporary = false, tentative = false, deprecated = false;

  [[nodiscard]] network::subnet cidr() const { return network::subnet_of(ip, bits); }
};

struct default_route {
  text::ip_family family = text::ip_family::ipv4;
  std::string interface{};
  std::uint32_t metric = 0;
  text::ip_address gateway{}, source{}; ///< Both may be unspecified.
};

struct peer_route {
  text::ip_address peer{}, source{};
};

struct host_network {
  std::vector<host_address> addresses{}; ///< Of the interfaces that are up, in the kernel's order
  std::vector<default_route> default_routes{};
  std::vector<peer_route> peer_routes{}; ///< For those of `address_request::peers` that have a route

  /// Returns null if the host does not have the address.
  [[nodiscard]] const host_address* find(std::string_view address) const;
};

/// Addresses are dual-stack lists, and each text may be empty.
struct address_request {
  std::vector<text::ip_family> families{text::ip_family::ipv4}; ///< The primary one is first.
  std::string given{}, interface{};                             ///< From --node-ip and --node-interface
  std::vector<text::ip_address> peers{};                        ///< Other hosts of the cluster, the control plane first
  std::string recorded{};                                       ///< The address at which the cluster knows the node
  std::string subnet{};                                         ///< From the previous `address_choice`
  std::string current{};                                        ///< Of the running process
};

struct address_choice {
  std::string primary{};   ///< The loopback address if the host has no other
  std::string secondary{}; ///< May be empty
  /// The network that the node shares with its cluster. A node that had to leave it returns as soon as it can.
  std::string subnet{};

  [[nodiscard]] std::string list() const { return secondary.empty() ? primary : primary + "," + secondary; }
};

/// A node with peers keeps its subnet and its recorded address if it can, and otherwise follows the route to the peers.
/// Then come the default routes, the current address, and the first interface that is not a container bridge.
[[nodiscard]] address_choice choose_addresses(const host_network& host, const address_request& request);

/// Returns why other hosts cannot reach the node at `request.current`, or an empty string.
[[nodiscard]] std::string address_problem(const host_network& host, const address_request& request);

/// Decides when a running node switches to other addresses. A choice must stay the same for some time, so that a
/// brief outage or a flapping route causes no restart.
class address_tracker {
public:
  /// The delays for an address that replaces none or one on its own interface, and for all other changes.
  static constexpr std::chrono::seconds replacement_delay{2}, move_delay{20};

  /// Returns the addresses to switch to, or an empty string. `now` is from a monotonic clock.
  [[nodiscard]] std::string update(const host_network& host, const address_request& request,
                                   std::chrono::nanoseconds now);
  [[nodiscard]] bool is_waiting() const { return !candidate_.empty(); }

private:
  std::string interface_, candidate_;
  std::chrono::nanoseconds since_{};
};

} // namespace troupe::policies::cluster
