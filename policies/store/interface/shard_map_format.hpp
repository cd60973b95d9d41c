#pragma once
#include "policies/store/interface/shard_map.hpp"

namespace troupe::policies::cluster {

/// The newest format of the shard map that this build can read.
inline constexpr std::int64_t newest_shard_map_format = 5;

/// Returns the format in which `map` is written. It is the lowest one that can hold the map, so that older releases
/// read what they can.
[[nodiscard]] std::int64_t format_of(const shard_map& map);

} // namespace troupe::policies::cluster
