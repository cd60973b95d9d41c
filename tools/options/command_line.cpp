#include "tools/options/command_line.hpp"
#include "policies/api/documents/words.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdlib>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <utility>

namespace troupe::tools {

namespace {

/// Hides the variable names of all options from CLI11 for the duration of a parse. The help needs them afterwards.
class hidden_variables {
public:
  explicit hidden_variables(CLI::App& program) { hide(program); }
  hidden_variables(const hidden_variables&) = delete;
  hidden_variables& operator=(const hidden_variables&) = delete;
  ~hidden_variables() {
    for (auto& [option, name] : names_)
      option->envname(name);
  }

private:
  void hide(CLI::App& command) {
    for (auto* option : command.get_options()) {
      names_.emplace_back(option, option->get_envname());
      option->envname("");
    }
    for (auto* child : command.get_subcommands({}))
      hide(*child);
  }

  std::vector<std::pair<CLI::Option*, std::string>> names_;
};

/// Makes `node --data-dir DIR reset` act on DIR instead of silently using the default.
void inherit_flags(CLI::App& parent, CLI::App& child) {
  for (auto* given : parent.get_options()) {
    if (given->count() == 0 || given->get_lnames().empty()) continue;
    auto* same = child.get_option_no_throw("--" + given->get_lnames().front());
    if (same != nullptr && same->count() == 0) set_option(*same, given->results());
  }
}

void apply_variables(CLI::App& command) {
  // The list is made first, so that two variables that exclude each other are an error.
  for (auto* option : command.get_options([](CLI::Option* each) { return !is_overridden(*each); })) {
    const auto name = option->get_envname();
    const char* value = name.empty() ? nullptr : std::getenv(name.c_str());
    if (value == nullptr || *value == '\0') continue;
    for (const auto* other : option->get_excludes())
      if (other->count() > 0) throw CLI::ExcludesError(name, other->get_envname());
    try {
      set_option(*option, {value});
    } catch (const CLI::ParseError& e) {
      throw CLI::ValidationError(name, e.what());
    }
  }
}

constexpr std::size_t typing_errors_max = 2;

/// Names of subcommands that people are shown.
std::vector<std::string> names_like(const CLI::App& at, const std::string& word) {
  std::vector<std::string> out;
  for (auto* each : at.get_subcommands({}))
    if (!each->get_group().empty() && (each->get_name().starts_with(word) ||
                                       policies::documents::edit_distance(each->get_name(), word) <= typing_errors_max))
      out.push_back(each->get_name());
  return out;
}

} // namespace

bool is_overridden(const CLI::Option& option) {
  return option.count() > 0 ||
         std::ranges::any_of(option.get_excludes(), [](const CLI::Option* other) { return other->count() > 0; });
}

void set_option(CLI::Option& option, const std::vector<std::string>& values) {
  option.add_result(values);
  option.run_callback();
}

void parse_command_line(CLI::App& program, std::vector<std::string> arguments) {
  if (arguments.size() > 1 && arguments[1] == "help") {
    arguments.erase(arguments.begin() + 1);
    arguments.emplace_back("--help");
  }
  std::vector<const char*> words;
  for (const auto& each : arguments)
    words.push_back(each.c_str());
  {
    const hidden_variables hidden(program);
    program.parse(static_cast<int>(words.size()), words.data());
  }
  auto* selected = &program;
  while (!selected->get_subcommands().empty()) {
    auto* child = selected->get_subcommands().front();
    inherit_flags(*selected, *child);
    selected = child;
  }
  apply_variables(*selected);
}

CLI::Option* declare_log_level(CLI::App& command, std::string& level) {
  return command.add_option("--log-level", level, "Log level")
      ->transform(CLI::IsMember({"trace", "debug", "info", "warning", "error", "off"}, CLI::ignore_case))
      ->transform([](const std::string& said) {
        return CLI::detail::to_lower(said) == "warn" ? "warning" : said;
      }) // Goes first.
      ->capture_default_str();
}

std::string unknown_command(const CLI::App& program) {
  std::string path = "troupe"; // However it was called.
  for (const auto* at = &program; at != nullptr;) {
    auto unexpected = at->remaining();
    if (!unexpected.empty() && !unexpected.front().starts_with('-') && !at->get_subcommands({}).empty()) {
      auto& word = unexpected.front();
      auto near = names_like(*at, word);
      auto advice = near.empty() ? "" : fmt::format("Did you mean {}?\n", fmt::join(near, " or "));
      return fmt::format("unknown command \"{0}\" for \"{1}\"\n{2}Run '{1} --help' to list the commands.", word, path,
                         advice);
    }
    auto chosen = at->get_subcommands();
    at = chosen.empty() ? nullptr : chosen.back();
    if (at != nullptr) path += " " + at->get_name();
  }
  return {};
}

} // namespace troupe::tools
