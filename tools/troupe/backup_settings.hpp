#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/backup/schedule.hpp"
#include "tools/troupe/pki.hpp"

namespace troupe::tools {

/// Fails if the flags do not fit together, or name a file that cannot be used.
[[nodiscard]] tl::expected<actors::backup::schedule_config, std::string>
backup_schedule_of(const actors::cluster::cluster_config& config, const pki& keys);

} // namespace troupe::tools
