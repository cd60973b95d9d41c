#pragma once
#include "actors/diagnostics/simulation/machine.hpp"

namespace troupe::actors::simulation {

/// Returns the newest version of each key of a replica.
[[nodiscard]] error_or<std::vector<storage::mvcc::key_value>> keys_of(storage::mvcc::state& replica);

/// Does to a stopped machine what `troupe store snapshot restore --replace` does to a data directory. `backup` is a
/// copy of an API server host's disk that has all shards, none of them volatile, and no move in progress.
[[nodiscard]] error_or<> restore_backup(disk_image& backup, machine& target, cluster::node_host& host,
                                        std::uint32_t random);

} // namespace troupe::actors::simulation
