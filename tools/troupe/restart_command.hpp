#pragma once
#include "tools/troupe/service_unit.hpp"
#include <string>

/// The parts of `troupe restart` that `troupe join` and `troupe doctor` share. Errors are thrown as `command_error`.
namespace troupe::tools {

[[nodiscard]] bool is_same_directory(const std::string& one, const std::string& other);

/// False for a node in a container or a local cluster, whose addresses and files this process does not see.
[[nodiscard]] bool runs_on_this_host(pid_t pid, const std::string& data_dir);

struct next_command {
  std::optional<node_command> command{}; ///< Unset if the node is stopped and its flags are unknown
  std::optional<service_unit> unit{};    ///< Set if the command comes from a service
};
/// Returns how the node will start next. `pid` is unset if it is stopped.
[[nodiscard]] next_command find_next_command(const std::string& data_dir, std::optional<pid_t> pid);

/// Starts or restarts the unit, and waits until its node is ready. Returns the exit status.
[[nodiscard]] int restart_service(const std::string& unit, const std::string& data_dir);

} // namespace troupe::tools
