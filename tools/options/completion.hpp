#pragma once
#include "tools/options/commands.hpp"
#include <map>
#include <string>
#include <string_view>
#include <vector>

/// Shell completion. The scripts only pass the line to `PROGRAM __candidates`, which prints one candidate per line,
/// optionally followed by a tab and a description. If it prints nothing, the shell offers files.
namespace troupe::tools {

inline constexpr const char* candidates_command = "__candidates";

/// `shell` is bash, zsh or fish. `program` is troupe or kubectl.
[[nodiscard]] std::string completion_script(std::string_view shell, std::string_view program);

/// Whether no shell gives the word a special meaning. Bash inserts candidates without quotes, and a ClusterRole can be
/// named `$(reboot)`.
[[nodiscard]] bool is_safe_candidate(std::string_view word);

/// Makes this process exit quietly after two seconds, so that an unresponsive cluster does not block the shell.
void limit_completion_time();

/// A command line whose last word is incomplete.
struct partial_line {
  std::string command;                      ///< Such as "inspect why"
  std::map<std::string, std::string> flags; ///< The values so far, by long name, such as "--namespace"
  std::vector<std::string> arguments;       ///< The positional arguments so far
  std::string flag;                         ///< The flag that gets the last word. Empty for a positional argument.
  std::string prefix, value;                ///< The last word: "--node=a" has the prefix "--node=".
  std::vector<std::string> candidates;      ///< The matching subcommands, flags or fixed choices
};

/// `typed` has the words after the name of the binary. The result is empty after "--", where another command starts.
[[nodiscard]] partial_line parse_partial_line(const std::vector<described_command>& all,
                                              std::vector<std::string> typed);

} // namespace troupe::tools
