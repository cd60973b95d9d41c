#include "tools/options/command_line.hpp"
#include "policies/api/documents/words.hpp"
#include "policies/text/strings.hpp"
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

struct verb_aliases {
  std::string_view verb, aliases;
};

/// An alias never does more than its word says, so `reset`, `retire` and `down` have none. Earlier rows win.
constexpr verb_aliases verb_table[] = {
    {"list", "ls"},
    {"ls", "list"},
    {"get", "list ls"},
    {"remove", "rm delete"},
    {"rm", "remove delete"},
    {"delete", "remove rm"},
    {"unset", "remove rm delete"},
    {"add", "create"},
    {"save", "create"},
    {"move", "mv"},
    {"load", "import"},
};

const CLI::App* resolve_verb(const CLI::App& parent, std::string_view word) {
  const auto named = [&](std::string_view name) -> const CLI::App* {
    const auto found = parent.get_subcommands([&](const CLI::App* each) { return each->get_name() == name; });
    return found.empty() ? nullptr : found.front();
  };
  if (const auto* exact = named(word)) return exact;
  if (!parent.get_options([](const CLI::Option* each) { return each->get_positional(); }).empty()) return nullptr;
  for (const auto& row : verb_table)
    if (std::ranges::count(text::split(row.aliases, ' '), word) > 0 && named(row.verb) != nullptr)
      return named(row.verb);
  return nullptr;
}

/// Whether the flag stands for the command's first argument, as in `cluster stop --cluster dev`.
bool names_argument(const CLI::App& command, const std::string& flag) {
  const auto* group = command.get_parent();
  return group != nullptr && (flag == "--cluster" || flag == "--node") && flag == "--" + group->get_name() &&
         command.get_option_no_throw("name") != nullptr;
}

/// Replaces aliases only where the word cannot be a value. CLI11's own aliases would take the second name of
/// `node --tls-san a rm` for a command.
void replace_aliases(const CLI::App& program, std::vector<std::string>& arguments) {
  const auto* command = &program;
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    auto& word = arguments[i];
    if (word.starts_with('-')) {
      const auto equals = word.find('=');
      const auto* option = command->get_option_no_throw(word.substr(0, equals));
      if (option == nullptr && names_argument(*command, word.substr(0, equals))) {
        if (equals == std::string::npos)
          arguments.erase(arguments.begin() + static_cast<std::ptrdiff_t>(i));
        else
          word.erase(0, equals + 1);
        return;
      }
      if (option == nullptr || option->get_items_expected_max() > 1 || option->get_allow_extra_args()) return;
      if (option->get_items_expected_max() == 1 && (equals == std::string::npos || equals + 1 == word.size())) ++i;
      continue;
    }
    command = resolve_verb(*command, word);
    if (command == nullptr) return;
    word = command->get_name();
  }
}

constexpr std::size_t typing_errors_max = 2;

/// Names of subcommands that people are shown.
std::vector<std::string> names_like(const CLI::App& at, const std::string& word) {
  std::vector<std::string> out;
  // Two edits turn a short word into an unrelated one, such as "join" into "down". Swapped letters are still a typo.
  const auto is_near = [&](const std::string& name) {
    const auto limit = word.size() > 4 || std::ranges::is_permutation(name, word) ? typing_errors_max : 1;
    return name.starts_with(word) || policies::documents::edit_distance(name, word) <= limit;
  };
  for (auto* each : at.get_subcommands({}))
    if (!each->get_group().empty() && std::ranges::any_of(name_and_aliases(*each), is_near))
      out.push_back(each->get_name());
  return out;
}

struct command_hint {
  std::string_view parent, guesses, command;
};

/// Words that users know from other tools. They are not aliases, because their meanings differ in detail.
constexpr command_hint command_hints[] = {
    {"troupe", "start init server", "up"},
    {"troupe", "stop", "down"},
    {"troupe", "agent", "join"},
    {"troupe", "reset", "node reset"},
    {"troupe", "restore", "backup restore"},
    {"troupe", "why", "inspect why"},
    {"troupe", "get apply describe exec run expose", "kubectl"},
    {"troupe node", "add join", "join"},
    {"troupe node", "restart", "restart"},
    {"troupe node", "get", "node list"},
    {"troupe node", "drain cordon uncordon", "kubectl"},
    {"troupe backup", "check", "backup verify"},
    {"troupe config", "show view", "config get"},
};

/// Returns a line that suggests commands instead of `word`, or nothing.
std::string command_advice(const CLI::App& parent, const std::string& path, const std::string& word) {
  for (const auto& hint : command_hints)
    if (hint.parent == path && std::ranges::count(text::split(hint.guesses, ' '), std::string_view(word)) > 0)
      return fmt::format("Did you mean 'troupe {}{}'?\n", hint.command, hint.command == "kubectl" ? " " + word : "");
  const auto near = names_like(parent, word);
  return near.empty() ? "" : fmt::format("Did you mean {}?\n", fmt::join(near, " or "));
}

/// Returns a line that suggests the nearest flags, or nothing if none is near.
std::string flag_advice(const CLI::App& command, const std::string& flag) {
  const auto word = text::lower(text::trim(flag, "-"));
  if (word.size() < 2) return {};
  const auto limit = std::max(typing_errors_max, word.size() / 3);
  auto best = limit;
  std::vector<std::string> nearest;
  for (const auto* option : command.get_options()) {
    if (option->get_positional() && text::iequals(option->get_name(), word))
      return fmt::format("Pass the {} as an argument, without a flag.\n", word);
    if (option->get_group().empty()) continue;
    for (const auto& name : option->get_lnames()) {
      auto distance = policies::documents::edit_distance(word, name);
      if (name.find(word) != std::string::npos || word.starts_with(name)) distance = std::min(distance, limit);
      if (distance < best) nearest.clear();
      if (distance <= best) nearest.push_back("--" + name);
      best = std::min(best, distance);
    }
  }
  return nearest.empty() ? "" : fmt::format("Did you mean {}?\n", fmt::join(nearest, " or "));
}

} // namespace

std::vector<std::string> name_and_aliases(const CLI::App& command) {
  std::vector<std::string> out{command.get_name()};
  for (const auto& row : verb_table) {
    if (row.verb != command.get_name()) continue;
    for (const auto alias : text::split(row.aliases, ' '))
      if (resolve_verb(*command.get_parent(), alias) == &command) out.emplace_back(alias);
  }
  return out;
}

const CLI::App* incomplete_command(const CLI::App& program) {
  const auto* selected = &program;
  while (!selected->get_subcommands().empty())
    selected = selected->get_subcommands().front();
  return selected->get_require_subcommand_min() > 0 ? selected : nullptr;
}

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
  replace_aliases(program, arguments);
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

std::string unknown_flag(const CLI::App& program) {
  std::string path = "troupe";
  for (const auto* command = &program;;) {
    const auto chosen = command->get_subcommands();
    for (const auto& word : command->remaining()) {
      if (word == "--") break;
      if (word.size() < 2 || !word.starts_with('-') || text::is_digit(word[1])) continue;
      const auto flag = word.substr(0, word.find('=')); // The value may be a secret.
      const auto advice = chosen.empty() ? flag_advice(*command, flag) : "Put flags after the subcommand.\n";
      return fmt::format("unknown flag {0} for \"{1}\"\n{2}Run '{1} --help' to list the flags.", flag, path, advice);
    }
    if (chosen.empty()) return {};
    command = chosen.back();
    path += " " + command->get_name();
  }
}

std::string unknown_command(const CLI::App& program) {
  std::string path = "troupe"; // However it was called.
  for (const auto* at = &program; at != nullptr;) {
    auto unexpected = at->remaining();
    if (!unexpected.empty() && unexpected.front().starts_with('-')) break; // The flag is the first mistake.
    if (!unexpected.empty() && !at->get_subcommands({}).empty()) {
      auto& word = unexpected.front();
      const auto advice = command_advice(*at, path, word);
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
