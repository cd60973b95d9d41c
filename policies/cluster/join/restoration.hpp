#pragma once
#include "policies/framework/node_record.hpp"
#include "policies/store/interface/shard_map.hpp"
#include "policies/text/error.hpp"
#include <set>
#include <string>
#include <vector>

namespace troupe::policies::joining {

/// Who belongs to a cluster that begins anew from a backup.
struct restored_members {
  cluster::node_record own;                ///< its one control-plane node
  std::vector<cluster::node_record> nodes; ///< all records, by id, with that one
  std::set<std::string> lost;              ///< names of nodes whose objects in the API go
  std::set<std::string> former;            ///< other control-plane nodes that were members until now
};

/// Adds the nodes of `roster` that the backup's `nodes` lack, including removed ones. A worker whose name or pod CIDR
/// has passed to such a node is marked as removed. Returns the names of these workers.
std::set<std::string> add_newer_nodes(std::vector<cluster::node_record>& nodes,
                                      const std::vector<cluster::node_record>& roster);

/// The id of the node that starts in a new directory: that of the control-plane node whose name it has, whose place it
/// takes, or one that no node ever had, because certificates of former nodes are good until they expire. `last` is the
/// highest id that was given to a node that joined.
[[nodiscard]] std::uint64_t restored_id(const std::vector<cluster::node_record>& nodes, std::uint64_t last,
                                        const std::string& name);

/// `nodes` is what the backup knows, `own` the node that starts, as far as its directory tells: id, name, and a range
/// for pods if it has one.
///
/// The other control-plane nodes are members no more, because their stores hold another history; they join again as new
/// ones. Workers stay. The node takes over what the cluster knew of a node with its id and name, so that its pods stay
/// where they are; with another name it is a new node. It gets the store, the API server, and the cluster-wide
/// components that no other node has any more. The error is a sentence.
[[nodiscard]] error_or<restored_members> restore_members(std::vector<cluster::node_record> nodes,
                                                         cluster::node_record own, const std::string& cluster_cidr);

/// Returns the cluster-wide components that only the nodes that are about to be removed have. `remaining` is the list
/// with these nodes marked as removed. The kubelet, the proxy and the ingress serve their own host, and are left out.
[[nodiscard]] cluster::component_set orphaned_components(const std::vector<cluster::node_record>& before,
                                                         const std::vector<cluster::node_record>& remaining);

/// Makes all placements newer than any that a host may have saved since the store's data was current.
void overtake_placements(std::vector<cluster::node_record>& nodes);

/// Returns the nodes with the addresses in `assignments`, each of which has the form NAME=ADDRESS.
[[nodiscard]] error_or<std::vector<cluster::node_record>> with_addresses(std::vector<cluster::node_record> nodes,
                                                                         const std::vector<std::string>& assignments);

/// Volatile shards begin empty: what a backup has of them goes into shard 0. All shards are on all hosts again.
[[nodiscard]] cluster::shard_map restore_shards(cluster::shard_map map);

} // namespace troupe::policies::joining
