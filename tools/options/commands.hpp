#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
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

struct described_subcommand {
  std::vector<std::string> names; ///< The name, followed by its aliases
  std::string description;
};

struct described_command {
  std::string path; ///< "store check"; empty: the program
  std::string description, footer;
  std::vector<described_option> options; ///< without --help, which all have
  std::vector<described_subcommand> commands;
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

/// A heading in the program's help. Commands that no section names come last.
struct help_section {
  std::string_view title;
  std::string_view commands; ///< Separated by spaces
};

enum class help_detail : std::uint8_t {
  overview, ///< No flags, and only the names of the commands outside of the sections
  common,   ///< --help: the required flags, those in the examples, and then the first ones, up to twelve
  all,      ///< --help-all
};

[[nodiscard]] std::string command_help(const CLI::App& command, help_detail detail,
                                       std::span<const help_section> sections = {});

/// Adds `--help` and `--help-all`. Call it before adding subcommands, which inherit the flags when they are created.
/// `sections` must outlive `program`.
void use_readable_help(CLI::App& program, std::span<const help_section> sections = {});

/// The manual page troupe(1) for man(7), from what `--help-all` shows.
[[nodiscard]] std::string manual_page(const std::vector<described_command>& commands, const std::string& version);

/// A Markdown page without the examples. It describes each flag once.
[[nodiscard]] std::string markdown_reference(const std::vector<described_command>& commands);

} // namespace troupe::tools
