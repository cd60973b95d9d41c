#pragma once

/// What a node needs to know about OpenRC. tools/package/troupe.openrc is its service script.
namespace troupe::tools::openrc {

inline constexpr const char* log_file = "/var/log/troupe.log";

/// Whether OpenRC manages the services of this host.
[[nodiscard]] bool is_running();
[[nodiscard]] bool is_shutting_down();

/// supervise-daemon restarts a process whatever its exit status is. If it is the parent of this process, this stops
/// it for the statuses that `RestartPreventExitStatus` lists in troupe.service.
void prevent_useless_restart(int status);

} // namespace troupe::tools::openrc
