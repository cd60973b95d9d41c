#pragma once
#include "policies/text/command_line.hpp"
#include "tools/troupe/node_command.hpp"
#include <string_view>

/// Reads and controls the systemd unit or the OpenRC service of a node. Errors are thrown as `command_error`.
namespace troupe::tools {

inline constexpr const char* default_unit_name = "troupe.service";
inline constexpr const char* service_settings_file = "/etc/default/troupe";

struct service_unit {
  std::string name{};
  node_command command{}; ///< What the next start of the unit would run
  bool reads_settings_file = false;
};

/// Returns nothing without a service manager, if the unit is missing or masked, or if the user is not root.
[[nodiscard]] std::optional<service_unit> find_service_unit(const std::string& name);
/// Takes the output of `systemctl show`, and reads the environment files that it names.
[[nodiscard]] std::optional<service_unit> parse_service_unit(const std::string& name, std::string_view properties);

/// Returns the lines that `service_settings_file` needs for these variables. Fails if the unit has another value.
[[nodiscard]] error_or<std::string> missing_service_settings(const service_unit& unit, const variable_map& wanted);
void append_service_settings(const std::string& lines);

/// Returns `systemctl VERB UNIT`, or its equivalent under OpenRC.
[[nodiscard]] text::command_line unit_control_command(const std::string& verb, const std::string& unit);
void control_unit(const std::string& verb, const std::string& unit);
/// Returns the command or the file that has the unit's log, for a message.
[[nodiscard]] std::string unit_log(const std::string& unit);

} // namespace troupe::tools
