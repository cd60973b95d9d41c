#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/backup/schedule.hpp"
#include "actors/cluster/lifecycle/pki.hpp"

namespace troupe::actors::cluster {

/// Fails if the flags do not fit together, or name a file that cannot be used.
[[nodiscard]] tl::expected<backup::schedule_config, std::string> backup_schedule_of(const cluster_config& config,
                                                                                    const pki& keys);

} // namespace troupe::actors::cluster
