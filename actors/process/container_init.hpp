#pragma once
#include <functional>

namespace troupe::actors::cluster {

/// Whether this process is the first one of its PID namespace, as it is in a container without an init process.
[[nodiscard]] bool is_first_process();

/// Does the work of an init system: prepares the container's mounts, and forks. Only the child returns, and runs the
/// node. The parent calls `in_parent`, forwards signals, reaps orphans, and exits with the child's status.
/// Call it before any thread starts. Throws a `command_error` if it cannot fork.
void continue_under_init(const std::function<void()>& in_parent);

/// Whether this process is that child. Its exit then kills every other process of the container.
[[nodiscard]] bool runs_under_own_init();

} // namespace troupe::actors::cluster
