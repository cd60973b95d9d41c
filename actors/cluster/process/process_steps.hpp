#pragma once
#include "actors/cluster/lifecycle/lifecycle.hpp"
#include "storage/engine/disk_reserve.hpp"

namespace troupe::actors::cluster {

void report_disk_level(const health::reporter& problems, storage::engine::disk_level level);

/// Adds the steps that refill the disk reserve, release free memory and restart the node for an upgrade.
void add_process_steps(std::vector<named_step>& steps, storage::engine::disk_reserve& reserve);

} // namespace troupe::actors::cluster
