#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Containers as the kernel has them, whatever the runtime says of them: for those who check or disturb it.
namespace troupe::actors::runtime {

struct living_container {
  std::string instance, pod_uid, id; ///< instance: whose node runs it, as its control groups are named
  std::int64_t first_pid = 0;        ///< the process that the container lives as long as
};

/// Whose container a process belongs to, by its `/proc/PID/cgroup`; nothing for one in none.
[[nodiscard]] std::optional<living_container> container_of(std::string_view cgroup);
/// Whether a process is the first one where it lives, by its `/proc/PID/status`.
[[nodiscard]] bool is_first(std::string_view status);
/// Those of all instances on this machine, in the order of their ids. Blocks.
[[nodiscard]] std::vector<living_container> living_containers();
/// Sends SIGKILL to its first process, if that PID still belongs to the container. False if it has exited.
[[nodiscard]] bool kill_first_process(const living_container& c);

} // namespace troupe::actors::runtime
