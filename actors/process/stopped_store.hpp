#pragma once
#include "policies/store/interface/shard_map.hpp"
#include "policies/text/error.hpp"
#include "storage/backup/writer.hpp"
#include "storage/mvcc/state.hpp"
#include <memory>
#include <string>
#include <vector>

namespace troupe::actors::store {
struct shard_files;
}

namespace troupe::actors::cluster {

/// The store of a stopped node, with all committed entries applied. It stays locked while the views exist.
struct stopped_store {
  std::vector<storage::backup::source> shards;  ///< by id
  std::vector<std::uint32_t> volatile_shards{}; ///< Their data was lost when the process stopped.
};

/// Opens one shard, and applies its committed entries.
[[nodiscard]] error_or<std::shared_ptr<store::shard_files>> open_shard_of(const std::string& path, std::uint64_t own);
/// The map of shards as the state of shard 0 has it.
[[nodiscard]] error_or<policies::cluster::shard_map> map_in(storage::mvcc::state& state);

/// Opens shard 0 in `path`, and the other durable shards in `path`-1 and so on. `own` is the node's ID. It fails while
/// a type is moving between shards.
[[nodiscard]] error_or<stopped_store> open_stopped(const std::string& path, std::uint64_t own = 1);

} // namespace troupe::actors::cluster
