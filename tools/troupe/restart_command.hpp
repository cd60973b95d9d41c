#pragma once
#include "tools/troupe/settings.hpp"
#include <string>

/// The parts of `troupe restart` that `troupe join` shares. Errors are thrown as `command_error`.
namespace troupe::tools {

[[nodiscard]] bool is_same_directory(const std::string& one, const std::string& other);

/// Fails if an input file of the node's components, such as an audit policy, is unreadable or invalid.
[[nodiscard]] error_or<> check_input_files(start_settings settings);

/// Starts or restarts the unit, and waits until its node is ready. Returns the exit status.
[[nodiscard]] int restart_service(const std::string& unit, const std::string& data_dir);

} // namespace troupe::tools
