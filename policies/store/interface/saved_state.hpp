#pragma once
#include <cstdint>

namespace troupe::policies::cluster {

/// What a starting node knows about its replica of one shard.
struct replica_facts {
  bool created_before = false; ///< The node has a record of this, outside the replica's directory.
  bool present = false;
};

enum class replica_action : std::uint8_t { open, create, reject };

/// A replica is created only once. Raft requires a member to remember its log and its votes: an empty replica with
/// the old ID could elect a leader that lacks committed writes.
[[nodiscard]] replica_action action_for(replica_facts replica);

} // namespace troupe::policies::cluster
