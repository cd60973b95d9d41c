#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "actors/store/member/autopilot.hpp"
#include "actors/store/repair/replica_storage.hpp"

namespace troupe::actors::store {

/// What the replicas of all durable shards need from their process.
struct replica_host {
  replica_storages storages{};
  /// The other nodes with the store at the start. The current ones cannot be read while shard 0 is damaged.
  policies::cluster::node_ids peers{};
  /// Stops a node that has the only copy of the store and cannot use it. The argument describes the damage.
  std::function<void(const std::string&)> stop{};
};

struct replica_settings {
  replica_host host;
  store_config store; ///< `self` is the ID of the node.
  autopilot_settings pilot{};
  // The first values of what the manager then follows itself.
  policies::cluster::shard placement{};
  shared<node_list> nodes{};
};

/// Returns the child that runs a member on open files, and offers it under its Raft ID.
[[nodiscard]] supervisor::child_spec member_child(const environment_ptr& env,
                                                  const directory::directory_actor& directory,
                                                  const std::shared_ptr<shard_files>& files, const store_config& config,
                                                  std::function<void(const replica_actor&)> started = {});

/// Starts the actor that opens, runs, scrubs and repairs this node's replica of a durable shard. It exits normally if
/// the shard is placed elsewhere and the node has no usable replica, and with an error if a write to the disk fails.
[[nodiscard]] caf::actor spawn_replica_manager(caf::local_actor& parent, environment_ptr env,
                                               directory::directory_actor directory, replica_settings settings);

} // namespace troupe::actors::store
