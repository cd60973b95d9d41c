#pragma once
#include "policies/framework/health/disk_health.hpp"
#include "policies/text/error.hpp"
#include <string>

namespace troupe::actors::cluster {

/// Blocks while the directory's disk hangs, and fails if it is broken or read-only. It changes nothing on the disk, so
/// it does not wear flash storage.
[[nodiscard]] error_or<policies::health::disk_space> probe_data_disk(const std::string& data_dir);

} // namespace troupe::actors::cluster
