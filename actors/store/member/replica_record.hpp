#pragma once
#include "policies/store/interface/repair.hpp"
#include "storage/engine/live_file.hpp"
#include <cstdint>
#include <optional>
#include <set>
#include <string>

/// Tells a lost replica from a new one. The directory of shard 0, `store`, records which other shards have had a
/// replica on this node. These functions block, and throw `std::runtime_error` if the disk fails.
namespace troupe::actors::store {

/// Describes the first part that the replica in `path` lacks. Returns an empty string if it has all of them.
[[nodiscard]] std::string missing_part_of_replica(const std::string& path);

/// Records that the replica lacks entries that it has acknowledged. Only the current leader can detect that, so without
/// the mark the member would vote again after the next election.
void mark_outdated(const std::string& path);
[[nodiscard]] bool is_marked_outdated(const std::string& path);
/// For a recovery from quorum loss, in which the administrator accepts the loss of writes.
void clear_outdated_mark(const std::string& path);

/// Returns no value if there is no record yet, as after a restore or an upgrade.
[[nodiscard]] std::optional<std::set<std::uint32_t>> recorded_replicas(const std::string& store);

/// Adds to the record. Call it after a replica is created and before its member starts.
void record_replicas(const std::string& store, const std::set<std::uint32_t>& shards);

// The file MEMBER exists only in a repaired replica. These functions return their errors.
[[nodiscard]] storage::engine::result<policies::cluster::replica_identity> load_identity(const std::string& path);
/// Saving the default identity deletes the file.
[[nodiscard]] storage::engine::result<void> save_identity(const std::string& path,
                                                          policies::cluster::replica_identity identity);
[[nodiscard]] storage::engine::live_file identity_file(const std::string& path,
                                                       policies::cluster::replica_identity identity);

} // namespace troupe::actors::store
