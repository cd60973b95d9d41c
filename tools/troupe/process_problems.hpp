#pragma once
#include "actors/framework/health/reporter.hpp"
#include "storage/engine/disk_reserve.hpp"

/// The health problems that the main thread of a node finds.
namespace troupe::tools {

void report_disk_level(const actors::health::reporter& problems, storage::engine::disk_level level);

/// Call this regularly with what keeps the node from applying its placement and its new keys. Each may be empty.
void report_obstacles(const actors::health::reporter& problems, const std::string& placement, const std::string& keys);

} // namespace troupe::tools
