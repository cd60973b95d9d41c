#pragma once
#include <string>
#include <vector>

namespace CLI {
class App;
class Option;
} // namespace CLI

namespace troupe::tools {

/// Parses `arguments`, the first of which is the name of the binary. `help COMMAND` means `COMMAND --help`.
///
/// Environment variables apply only to the selected command, and only where no flag overrides or excludes them. CLI11
/// alone applies them to every command, so an unselected command could overwrite a value that it shares with the
/// selected one. Throws CLI::ParseError.
void parse_command_line(CLI::App& program, std::vector<std::string> arguments);

/// The name of a subcommand, followed by the other verbs that `parse_command_line` accepts for it.
[[nodiscard]] std::vector<std::string> name_and_aliases(const CLI::App& command);

/// After a failed parse, returns the selected command if it needs a subcommand, or else null.
[[nodiscard]] const CLI::App* incomplete_command(const CLI::App& program);

/// Whether the option, or one that excludes it, already has a value. A source of lower precedence must then skip it.
[[nodiscard]] bool is_overridden(const CLI::Option& option);

/// Validates and stores `values` as if they were on the command line. Throws CLI::ParseError.
void set_option(CLI::Option& option, const std::vector<std::string>& values);

/// The option --log-level, the same in all commands: trace, debug, info, warning (or warn), error or off. `level` is
/// the default, and after parsing what spdlog calls it.
CLI::Option* declare_log_level(CLI::App& command, std::string& level);

/// After a parse of `program` that failed: what to say if a word stands where a subcommand belongs, and there is none
/// of that name. Empty: that was not it.
[[nodiscard]] std::string unknown_command(const CLI::App& program);

/// After a failed parse, names the first unknown flag and the nearest real one. Returns "" if all flags are known.
[[nodiscard]] std::string unknown_flag(const CLI::App& program);

} // namespace troupe::tools
