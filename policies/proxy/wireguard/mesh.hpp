#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include <chrono>
#include <map>
#include <set>
#include <vector>

namespace troupe::policies::wireguard {

// What nodes tell each other about their WireGuard devices.

using network::ip_address;
using network::subnet;
using node_id = std::uint64_t;

inline constexpr std::string_view announcement_annotation = "troupe.dev/wireguard";

struct announcement {
  std::string public_key;
  std::set<node_id> connected{}; ///< The nodes whose packets arrive without a relay
  bool operator==(const announcement&) const = default;
};

[[nodiscard]] std::string encode(const announcement& announced);
/// Returns nothing unless the text has a valid key.
[[nodiscard]] std::optional<announcement> decode_announcement(std::string_view input);

struct member {
  std::string name;
  subnet pods;
  ip_address address, external_address; ///< Unspecified if unknown
  bool control_plane = false, ready = true;
  announcement announced;
  std::optional<subnet> secondary_pods{}; ///< In a dual-stack cluster
};
using member_map = std::map<node_id, member>;

/// Returns the members of the cluster that have announced a key. The pod CIDR comes from the node's record, which the
/// node cannot change, and not from its Node object.
[[nodiscard]] member_map members_of(const std::vector<cluster::node_record>& records, const api::object_table& nodes,
                                    std::string_view cluster_cidrs = {});

// The state of a WireGuard device, as the `wg` command reads and changes it.

struct peer {
  std::string endpoint{}; ///< ADDRESS:PORT. If it is empty in a wanted peer, the device keeps the one that it has.
  std::set<network::subnet> allowed{};
  std::uint64_t received_bytes = 0;
};
using peer_map = std::map<std::string, peer>; ///< By public key

struct device_state {
  std::string public_key;
  std::uint16_t port = 0;
  peer_map peers{};
};

/// Parses the output of `wg show DEVICE dump`. That output contains the private key, but the result does not.
[[nodiscard]] device_state parse_dump(std::string_view dump);

/// Returns the arguments after `wg set DEVICE` that turn the present peers into the wanted ones; empty if they match.
[[nodiscard]] std::vector<std::string> peer_changes(const peer_map& present, const peer_map& wanted);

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
