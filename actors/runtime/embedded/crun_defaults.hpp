#pragma once
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>

namespace troupe::actors::runtime {

/// Removes what crun grants regardless of the configuration: the host's console, and with cgroup v1 write access to
/// /sys/fs/cgroup for all users. Call this after the container is created, and before its command runs.
[[nodiscard]] error_or<> undo_crun_defaults(const std::string& bundle, std::uint32_t pid);

} // namespace troupe::actors::runtime
