#pragma once
#include "policies/framework/components.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::cluster {

/// The components that the cluster has assigned to a node.
struct placement {
  component_set components;
  /// The node's --disable flag. That of a control-plane node applies to the whole cluster.
  component_set disabled{};
  std::uint64_t generation = 1; ///< Increases with each change
  bool operator==(const placement&) const = default;
};

/// A version of the cluster's keys. Each step of a rotation creates one, and a cluster starts with number 0.
struct key_version {
  std::int64_t number = 0;
  std::string step;
  bool operator==(const key_version&) const = default;
};

struct key_status {
  key_version running{}; ///< As the node has reported it
  key_version wanted{}; ///< If this is newer, the node must get it.
  bool creates = false; ///< The node creates the wanted version, instead of requesting it from an API server.
  bool reloads = false; ///< Its release loads keys without a restart, and supports catching up after a CA rotation.
  bool deferred = false; ///< The node was offline, so the rotation does not wait for it to get the wanted version.
  bool revoked = false; ///< The node may not catch up, and must join again.
  bool operator==(const key_status&) const = default;
};

/// What the cluster knows of a node, kept in the store beside the API's objects: how to reach it, and what it is
/// allowed to be. Kept after the removal, so that an id is never given twice.
struct node_record {
  std::uint64_t id = 0;
  std::string name;
  bool control_plane = false;     ///< It has one of the `trusted_components`.
  bool worker = true;             ///< It has the kubelet.
  std::string address;            ///< IPv4 address by which other nodes reach it
  std::uint16_t link_port = 0;    ///< of its actors
  std::uint16_t api_port = 0;     ///< of its API server; 0 on workers
  std::string pod_cidr;
  std::string version;            ///< of its program
  std::int64_t joined = 0;        ///< Unix seconds
  bool removed = false;           ///< its certificate counts no more
  bool encryption = false;        ///< its program can read encrypted values of the store
  std::string etcd_url;           ///< where it serves the etcd API; empty: nowhere
  std::int64_t leaving = 0;       ///< Unix seconds when its removal began: it gives its vote away; 0: it stays
  /// Unset while the node runs a release without placement. It then has the components of its roles.
  std::optional<placement> placed{};
  std::optional<key_status> keys{}; ///< Unset while the node runs a release without key rotation
  /// An API server host changes its stamp to make all hosts request their settings.
  std::int64_t settings_stamp = 0;
  /// From an authenticated link or `troupe node readdress`. Rosters keep it until the cluster records a new address.
  std::string address_hint{};
  /// Identifies the last restore or recovery that the node is known to have followed. The store has it for the restored
  /// node. Each control-plane node sets it in its own roster for the peers that it has had a link to since.
  std::int64_t lineage = 0;

  [[nodiscard]] component_set components() const {
    return placed ? placed->components : components_of_roles(control_plane, worker);
  }
  /// Whether the node is a member and is assigned the component.
  [[nodiscard]] bool has(component c) const { return !removed && components().has(c); }
  /// Returns the addresses at which the node may be, the most likely first.
  [[nodiscard]] std::vector<std::string> candidate_addresses() const;
  /// Assigns the components, and updates the roles and the generation.
  void place(component_set assigned);
  bool operator==(const node_record&) const = default;
};

/// Distinguishes a restored cluster from its source, which has the same ID and CA. It is 0 before the first restore.
[[nodiscard]] std::int64_t cluster_lineage(const std::vector<node_record>& nodes);

/// Returns what the control-plane nodes have disabled for the whole cluster.
[[nodiscard]] component_set disabled_in(const std::vector<node_record>& nodes);

/// Returns the elected component whose Lease decides where `elected` is active. That is the component itself, except
/// that the cloud controller follows the controller manager while both are on the same hosts.
[[nodiscard]] component lease_owner(component elected, const std::vector<node_record>& nodes);

/// Returns `received`, but with the placement of `known` for each node of which that is newer. A lagging node may send
/// an outdated list, and an older release sends no placements.
[[nodiscard]] std::vector<node_record> with_newest_placements(std::vector<node_record> received,
                                                              const std::vector<node_record>& known);

/// Returns `received`, with the address hints of `known` for the nodes that have not recorded a new address yet.
/// It also keeps which nodes have followed the current lineage.
[[nodiscard]] std::vector<node_record> with_address_hints(std::vector<node_record> received,
                                                          const std::vector<node_record>& known);

/// All records, and the one of a node. Keys sort by id.
inline constexpr std::string_view node_records_prefix = "/troupe/nodes/";
[[nodiscard]] std::string node_record_key(std::uint64_t id);

/// JSON with a format version.
[[nodiscard]] std::string encode(const node_record& record);
/// Takes any input; the error is a sentence.
[[nodiscard]] error_or<node_record> decode_node_record(std::string_view text);

/// Several records as one JSON array, for the file that tells a restarted node whom to ask.
[[nodiscard]] std::string encode(const std::vector<node_record>& nodes);
[[nodiscard]] error_or<std::vector<node_record>> decode_nodes(std::string_view text);

} // namespace troupe::policies::cluster
