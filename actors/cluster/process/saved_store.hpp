#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "actors/store/member/shard_files.hpp"

namespace troupe::actors::cluster {

/// Returns the store directories on this machine's file system.
[[nodiscard]] node_stores& local_stores();

/// Fails if the leader has found that this node's replica of shard 0 is an old copy.
[[nodiscard]] tl::expected<void, std::string> check_store_is_current(const cluster_config& config);

/// Opens the replica of shard 0. Throws a `command_error`.
[[nodiscard]] std::shared_ptr<store::shard_files> open_saved_store(const cluster_config& config,
                                                                   const store::store_config& store);

} // namespace troupe::actors::cluster
