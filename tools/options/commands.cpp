#include "tools/options/commands.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sstream>

namespace troupe::tools {

namespace {

/// Translates the description of a CLI11 validator, such as "INT in [1 - 100]".
std::string rule_in_words(const std::string& rule) {
  auto open = rule.find(" in ["), dash = rule.find(" - ");
  if (open != std::string::npos && dash != std::string::npos)
    return fmt::format("{} to {}", rule.substr(open + 5, dash - open - 5),
                       rule.substr(dash + 3, rule.find(']') - dash - 3));
  if (rule == "POSITIVE") return "greater than 0";
  return rule == "NONNEGATIVE" ? "0 or greater" : "";
}

/// "TEXT:{embedded,hollow}" is how CLI11 tells a kind, and the rules for values.
void read_kind(const std::string& kind, described_option& to) {
  auto colon = kind.find(':');
  to.value = kind.substr(0, colon);
  if (colon == std::string::npos) return;
  auto rule = kind.substr(colon + 1);
  auto open = rule.find('{'), close = rule.find('}');
  if (open == std::string::npos || close == std::string::npos) {
    to.limits = rule_in_words(rule);
    return;
  }
  std::istringstream words(rule.substr(open + 1, close - open - 1));
  for (std::string word; std::getline(words, word, ',');)
    to.choices.push_back(word);
}

/// A group of options that exclude each other is an App without a name.
void add_options(const CLI::App& command, described_command& to) {
  for (auto* o : command.get_options({}))
    if (!o->get_group().empty() && o != command.get_help_ptr()) to.options.push_back(describe_option(*o));
  for (auto* group : command.get_subcommands({}))
    if (group->get_name().empty()) add_options(*group, to);
}

void add_commands(const CLI::App& command, const std::string& path, std::vector<described_command>& to) {
  described_command own{path, command.get_description(), command.get_footer(), {}, {}};
  add_options(command, own);
  std::vector<const CLI::App*> below;
  for (auto* each : command.get_subcommands({})) {
    if (each->get_name().empty() || each->get_group().empty()) continue;
    below.push_back(each);
    own.commands.push_back(each->get_name());
  }
  to.push_back(std::move(own));
  for (auto* each : below)
    add_commands(*each, path.empty() ? each->get_name() : path + " " + each->get_name(), to);
}

constexpr std::size_t help_indent = 30, help_width = 100;

class readable_help : public CLI::Formatter {
public:
  /// CLI11 2.1 ends the help of a command without a footer with an empty line, and 2.4 does not.
  std::string make_help(const CLI::App* command, std::string name, CLI::AppFormatMode mode) const override {
    auto text = CLI::Formatter::make_help(command, std::move(name), mode);
    if (mode != CLI::AppFormatMode::Sub && text.ends_with("\n\n")) text.pop_back();
    return text;
  }

  std::string make_option(const CLI::Option* option, bool /*positional*/) const override {
    const auto described = describe_option(*option);
    std::string out, line = "  " + option_synopsis(described) + " ";
    std::istringstream words(option_summary(described));
    bool first = true;
    for (std::string word; words >> word; first = false) {
      if (first ? line.size() >= help_indent : line.size() + 1 + word.size() > help_width) {
        out += CLI::detail::rtrim(line) + "\n";
        line.clear();
      }
      line = fmt::format("{:<{}} {}", line, help_indent - 1, word);
    }
    return out + CLI::detail::rtrim(line) + "\n";
  }
};

} // namespace

described_option describe_option(const CLI::Option& o) {
  described_option out;
  out.is_argument = o.get_positional() && !o.nonpositional();
  if (out.is_argument) out.names.push_back(o.get_name(true, false));
  for (auto& name : o.get_snames())
    out.names.push_back("-" + name);
  for (auto& name : o.get_lnames())
    out.names.push_back("--" + name);
  out.description = o.get_description();
  out.environment = o.get_envname();
  out.group = o.get_group();
  out.required = o.get_required();
  if (o.get_type_size() == 0) return out;
  read_kind(o.get_type_name(), out);
  out.standard = o.get_default_str();
  out.repeats = o.get_expected_max() >= CLI::detail::expected_max_vector_size;
  return out;
}

std::string as_sentence(std::string text) {
  while (!text.empty() && (text.back() == '\n' || text.back() == ' '))
    text.pop_back();
  if (!text.empty() && text.back() != '.' && text.back() != '?') text += '.';
  return text;
}

std::string option_synopsis(const described_option& o) {
  auto names = fmt::format("{}", fmt::join(o.names, ", "));
  if (o.value.empty() || o.is_argument) return names;
  if (o.value == "INT" || o.value == "UINT") return names + " int";
  if (o.value == "FLOAT") return names + " number";
  return names + " " + (o.value == "TEXT" ? "string" : o.value);
}

std::string option_summary(const described_option& o) {
  auto text = as_sentence(o.description);
  if (o.required && !o.is_argument) text += " Required.";
  if (o.repeats && !o.is_argument) text += " Can be repeated.";
  if (!o.choices.empty()) text += fmt::format(" One of: {}.", fmt::join(o.choices, ", "));
  if (!o.limits.empty()) text += fmt::format(" Allowed: {}.", o.limits);
  if (!o.standard.empty() && o.standard != "[]") text += fmt::format(" Default: {}.", o.standard);
  if (!o.environment.empty()) text += fmt::format(" Variable: {}.", o.environment);
  return text;
}

std::vector<described_command> described_commands(const CLI::App& program) {
  std::vector<described_command> out;
  add_commands(program, "", out);
  return out;
}

void use_readable_help(CLI::App& program) {
  program.formatter(std::make_shared<readable_help>());
  program.set_help_flag("-h,--help", "Show this help");
}

} // namespace troupe::tools
