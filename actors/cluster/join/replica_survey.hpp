#pragma once
#include "actors/cluster/join/context.hpp"
#include "policies/cluster/join/tolerance.hpp"

namespace troupe::actors::join {

[[nodiscard]] bool is_host_impaired(const registrar_context& context, std::uint64_t node);

/// Reads the condition of all replicas from the leaders of their shards. It takes `member_lag_max` if one is lagging.
task<std::vector<policies::joining::surveyed_shard>> survey_replicas(const registrar_context& context,
                                                                     const registry& all);

} // namespace troupe::actors::join
