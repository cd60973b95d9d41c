#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "actors/store/repair/replica_storage.hpp"
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace troupe::actors::cluster {

/// Returns the store directories on this machine's file system.
[[nodiscard]] node_stores& local_stores();

/// Opens or creates the replica of shard 0. Damage throws a `command_error`, unless other nodes can repair it. A node
/// without such peers opens its other shards too.
[[nodiscard]] store::replica_storages open_saved_store(const cluster_config& config, const store::store_config& store,
                                                       std::function<void(store::shard_files&)> on_open = {});

// The directories of a node's store members: "store", "store-1" and so on. Errors are thrown as `command_error`.

/// Returns the members' directories, with "store" last. An empty one, such as a new mount point, is left out.
[[nodiscard]] std::vector<std::filesystem::path> stores_in(const std::filesystem::path& data_dir);
/// Moves them to another directory, which is created if necessary. A mount point stays, and its files are copied.
void move_stores(const std::filesystem::path& from, const std::filesystem::path& to);
/// Moves them to "replaced-<time>" in the data directory and returns that path, or nothing if there are none.
std::string set_stores_aside(const std::filesystem::path& data_dir, std::int64_t now_seconds);

} // namespace troupe::actors::cluster
