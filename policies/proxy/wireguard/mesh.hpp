#pragma once
#include "policies/proxy/wireguard/announcement.hpp"
#include "policies/proxy/wireguard/device.hpp"
#include <chrono>

namespace troupe::policies::wireguard {

using monotonic_time = std::chrono::nanoseconds;

inline constexpr std::chrono::seconds probe_interval{2};
/// Longer than the 10 seconds after which WireGuard itself acknowledges a probe that the peer's firewall dropped.
inline constexpr std::chrono::seconds peer_timeout{15};

/// Probes use the network address of a pod CIDR. No pod has that address, so it never needs a relay.
[[nodiscard]] inline ip_address probe_address(const subnet& pods) { return pods.base; }

struct mesh_plan {
  peer_map peers;
  std::vector<ip_address> probes;
  announcement announced;
  std::map<std::string, std::string> relays; ///< The relay for each node that needs one, by name
  std::vector<std::string> unreachable;      ///< The Ready nodes that cannot reach this node's pods
  std::vector<std::string> key_conflicts;    ///< The nodes whose key another node also announces
};

/// Chooses the path from one node to each other node.
///
/// WireGuard accepts a source address only from the peer that it routes that address to, so both ends must choose the
/// same path. They do, because they apply the same rule to the same announcements.
class mesh {
public:
  explicit mesh(node_id self) : self_(self) {}

  /// Call it once per `probe_interval`, with the current state of the device.
  [[nodiscard]] mesh_plan plan(member_map members, const device_state& device, monotonic_time now);

private:
  struct history {
    std::uint64_t received_bytes = 0;
    bool connected = false;
    monotonic_time last_packet{}, last_path{}; ///< Both start at the time when the peer first appears.
    std::string public_key{};                  ///< The key that `received_bytes` belongs to
  };

  void observe(const member_map& members, const device_state& device, monotonic_time now);

  /// Takes the nodes that announce one key. Returns nothing if the current endpoint should stay.
  [[nodiscard]] std::string endpoint_for(const member_map& members, const std::vector<node_id>& claimants,
                                         monotonic_time now) const;

  node_id self_;
  std::map<node_id, history> peers_;
};

} // namespace troupe::policies::wireguard
