#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "actors/store/repair/replica_storage.hpp"

namespace troupe::actors::cluster {

/// Returns the store directories on this machine's file system.
[[nodiscard]] node_stores& local_stores();

/// Opens or creates the replica of shard 0. Damage throws a `command_error`, unless other nodes can repair it. A node
/// without such peers opens its other shards too.
[[nodiscard]] store::replica_storages open_saved_store(const cluster_config& config, const store::store_config& store,
                                                       std::function<void(store::shard_files&)> on_open = {});

} // namespace troupe::actors::cluster
