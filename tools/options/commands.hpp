#pragma once
#include <string>
#include <vector>

namespace CLI {
class App;
class Option;
} // namespace CLI

/// What `--help` knows of all commands, for the manual page and the completion of shells.
namespace troupe::tools {

struct described_option {
  std::vector<std::string> names;    ///< "-o" and "--output"; of an argument without a flag its name alone
  std::string description, value;    ///< `value` is the kind of what follows, as "UINT"; empty: nothing does
  std::vector<std::string> choices;  ///< the only values that are taken; empty: there are others
  std::string limits;                ///< another rule for values, in words
  std::string standard, environment; ///< the value that counts if none is given, and the variable that may have one
  std::string group;
  bool is_argument = false; ///< it stands without a flag
  bool required = false, repeats = false;
};

struct described_command {
  std::string path; ///< "store check"; empty: the program
  std::string description, footer;
  std::vector<described_option> options; ///< without --help, which all have
  std::vector<std::string> commands;     ///< names of those one word longer
};

[[nodiscard]] described_option describe_option(const CLI::Option& option);
/// The names of an option and the type of its value, such as "-n, --namespace string".
[[nodiscard]] std::string option_synopsis(const described_option& option);
/// The description of an option, followed by its choices, limits, default and environment variable, in sentences.
[[nodiscard]] std::string option_summary(const described_option& option);
/// The text with a final full stop.
[[nodiscard]] std::string as_sentence(std::string text);

/// Every command that people are shown, each before those below it.
[[nodiscard]] std::vector<described_command> described_commands(const CLI::App& program);

/// Makes `--help` wrap descriptions and state limits and defaults in words. Call it before adding subcommands, which
/// inherit the format when they are created.
void use_readable_help(CLI::App& program);

/// The manual page troupe(1) for man(7), from what `--help` shows.
[[nodiscard]] std::string manual_page(const std::vector<described_command>& commands, const std::string& version);

/// The same content as a Markdown page.
[[nodiscard]] std::string markdown_reference(const std::vector<described_command>& commands);

/// Shell scripts that complete commands, flags and their values.
[[nodiscard]] std::string bash_completion(const std::vector<described_command>& commands);
[[nodiscard]] std::string zsh_completion(const std::vector<described_command>& commands);
[[nodiscard]] std::string fish_completion(const std::vector<described_command>& commands);

} // namespace troupe::tools
