#pragma once
#include "actors/capacity/store_space.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "policies/framework/health/disk_health.hpp"
#include "policies/text/error.hpp"
#include <atomic>

namespace troupe::actors::capacity {

using policies::health::disk_space;

/// Accesses the disk of the data directory, on a thread where it may block. A probe that fails is treated like one that
/// does not return, so a simulated disk can hang without a thread.
using disk_probe = std::function<error_or<disk_space>()>;

struct disk_monitor_config {
  std::string node_name;
  bool has_store = false; ///< The store reports a full disk itself, because it knows its reserve.
  disk_probe probe{};
  std::shared_ptr<store_space> store = std::make_shared<store_space>();
};

/// Returns the actor that reports a hung, failed or full data directory, and marks the host as impaired meanwhile.
[[nodiscard]] supervisor::child_spec disk_monitor_child(const environment_ptr& env, const disk_monitor_config& config);

} // namespace troupe::actors::capacity
