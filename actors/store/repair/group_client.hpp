#pragma once
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/interface/client.hpp"
#include "policies/store/interface/repair.hpp"
#include <map>

namespace troupe::actors::store {

/// Reaches the members of a durable shard on all nodes, and works without a local one. Must be part of an actor's
/// state.
class group_client {
public:
  group_client(actor_core& self, dependencies needs, std::uint32_t shard, std::uint64_t own_node);

  void add_node(std::uint64_t node);
  /// Null while the node's member is unreachable.
  [[nodiscard]] replica_actor find(std::uint64_t node) const;
  [[nodiscard]] client client_of(std::uint64_t node) const;

  task<policies::cluster::group_report> survey();
  /// Allocates a new ID for this node's member, and adds it as a learner. Success proves that the shard has a quorum.
  task<policies::cluster::replica_identity> admit(std::uint64_t leader);

private:
  task<> add_peer(std::uint64_t node, policies::cluster::group_report& report);

  actor_core& self_;
  dependencies needs_;
  std::uint32_t shard_;
  std::uint64_t own_node_;
  std::map<std::uint64_t, replica_actor> members_; ///< By node
  replica_actor shard_0_;
};

} // namespace troupe::actors::store
