#pragma once
#include "policies/store/interface/shard_map.hpp"
#include "storage/backup/exporter.hpp"
#include "storage/mvcc/state.hpp"
#include <memory>
#include <string>
#include <tl/expected.hpp>
#include <vector>

namespace troupe::actors::store {
struct shard_files;
}

namespace troupe::actors::cluster {

/// A store that no process has open, with all that it has acknowledged: what its state lacked is applied. It stays
/// closed to others as long as the views live.
struct stopped_store {
  std::vector<storage::backup::source> shards; ///< by id
};

/// One shard, opened with all that its member has acknowledged. The error is a sentence.
[[nodiscard]] tl::expected<std::shared_ptr<store::shard_files>, std::string> open_shard_of(const std::string& path,
                                                                                           std::uint64_t own);
/// The map of shards as the state of shard 0 has it.
[[nodiscard]] tl::expected<policies::cluster::shard_map, std::string> map_in(storage::mvcc::state& state);

/// Opens the shards of a store: that in `path`, and what the map in it names, in `path`-1 and so on. Refused while
/// types are on their way from shard to shard. Volatile shards are left out. `own` is the id of the members that they
/// belong to. The error is a sentence.
[[nodiscard]] tl::expected<stopped_store, std::string> open_stopped(const std::string& path, std::uint64_t own = 1);

} // namespace troupe::actors::cluster
