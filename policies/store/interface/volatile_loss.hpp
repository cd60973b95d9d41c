#pragma once
#include "policies/framework/health/problem.hpp"
#include "policies/store/interface/shard_map.hpp"

namespace troupe::policies::cluster {

/// Describes the loss when a volatile shard starts a new group. Returns nothing if the shard is new or has no types.
[[nodiscard]] std::optional<health::problem> volatile_loss(const shard_map& map, std::uint32_t id,
                                                           std::string_view subject);

} // namespace troupe::policies::cluster
