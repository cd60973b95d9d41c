#pragma once
#include "tools/troupe/settings.hpp"
#include <map>
#include <sys/types.h>

namespace troupe::tools {

using variable_map = std::map<std::string, std::string>;

/// Everything that is needed to start a node again with the same settings.
struct node_command {
  std::vector<std::string> arguments{}; ///< They begin with the program and "up", "node" or "service".
  variable_map variables{};
  std::string directory = "/";

  /// Returns the value of a flag such as "--unit", or an empty string.
  [[nodiscard]] std::string flag(const std::string& name) const;
};

/// Reads /proc/PROCESS, where `process` is a number or "self". Omits the join token and the discovery secret.
[[nodiscard]] error_or<node_command> command_of_process(const std::string& process);

/// Saves the command of this process for `troupe restart`.
[[nodiscard]] error_or<> save_own_command(const std::string& data_dir);
/// Returns nothing if the file is missing or damaged, or belongs to another user.
[[nodiscard]] std::optional<node_command> saved_command(const std::string& data_dir);

/// Gives this process the command's variables and working directory, so that a node that it starts inherits them.
void adopt_environment(const node_command& command);
/// Calls `adopt_environment`, and returns the settings that the command would have now.
[[nodiscard]] error_or<start_settings> adopt_settings(const node_command& command);

} // namespace troupe::tools
