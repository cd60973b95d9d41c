#include "tools/options/commands.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include "tools/options/command_line.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>
#include <set>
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
  std::vector<std::string> names;
  for (auto* o : command.get_options({})) {
    if (o->get_group().empty() || o == command.get_help_ptr() || o == command.get_help_all_ptr()) continue;
    to.options.push_back(describe_option(*o));
    names.push_back(o->get_name());
  }
  if (command.get_require_option_min() == 1)
    to.footer = fmt::format("Pass either {}.\n{}", text::join(names, " or "), to.footer);
  for (auto* group : command.get_subcommands({}))
    if (group->get_name().empty()) add_options(*group, to);
}

bool is_listed_command(const CLI::App* command) {
  return !command->get_name().empty() && !command->get_group().empty();
}

described_command describe_command(const CLI::App& command) {
  described_command out{"", command.get_description(), command.get_footer(), {}, {}};
  for (const auto* at = &command; at->get_parent() != nullptr; at = at->get_parent())
    out.path = at->get_name() + (out.path.empty() ? "" : " ") + out.path;
  add_options(command, out);
  for (const auto* child : command.get_subcommands(is_listed_command))
    out.commands.push_back({name_and_aliases(*child), child->get_description()});
  return out;
}

void add_commands(const CLI::App& command, std::vector<described_command>& to) {
  to.push_back(describe_command(command));
  for (const auto* child : command.get_subcommands(is_listed_command))
    add_commands(*child, to);
}

std::string invocation(const described_command& c) { return c.path.empty() ? "troupe" : "troupe " + c.path; }

std::string argument_synopsis(const described_option& o) {
  const auto name = o.names.front() + (o.repeats ? "..." : "");
  return o.required ? name : fmt::format("[{}]", name);
}

std::string usage(const described_command& c) {
  auto out = invocation(c);
  if (!std::ranges::all_of(c.options, &described_option::is_argument)) out += " [OPTION]...";
  for (auto& o : c.options)
    if (o.is_argument) out += fmt::format(" {}", argument_synopsis(o));
  return out;
}

constexpr std::size_t help_indent = 30, help_width = 100, common_flags_max = 12;
constexpr std::string_view default_flag_group = "Options";

std::string help_row(const std::string& term, const std::string& description, std::size_t indent = help_indent) {
  std::string out, line = term.empty() ? "" : fmt::format("  {} ", term);
  std::istringstream words(description);
  bool first = true;
  for (std::string word; words >> word; first = false) {
    if (first ? line.size() >= indent : line.size() + 1 + word.size() > help_width) {
      out += CLI::detail::rtrim(line) + "\n";
      line.clear();
    }
    line = fmt::format("{:<{}} {}", line, indent - 1, word);
  }
  return out + CLI::detail::rtrim(line) + "\n";
}

std::string help_block(std::string_view title, const std::string& rows) {
  return rows.empty() ? "" : fmt::format("\n{}:\n{}", title, rows);
}

std::string subcommands_help(std::vector<described_subcommand> rest, help_detail detail,
                             std::span<const help_section> sections) {
  std::size_t indent = 0;
  for (const auto& each : rest)
    indent = std::max(indent, text::join(each.names, ", ").size() + 4);
  const auto row = [&](const auto& each) { return help_row(text::join(each.names, ", "), each.description, indent); };
  std::string out;
  for (const auto& section : sections) {
    std::string rows;
    for (const auto name : text::split(section.commands, ' ')) {
      const auto found = std::ranges::find_if(rest, [&](const auto& each) { return each.names.front() == name; });
      if (found == rest.end()) continue;
      rows += row(*found);
      rest.erase(found);
    }
    out += help_block(section.title, rows);
  }
  std::string rows;
  std::vector<std::string> names;
  for (const auto& each : rest) {
    rows += row(each);
    names.push_back(each.names.front());
  }
  if (sections.empty()) return help_block("Subcommands", rows);
  if (detail == help_detail::overview && !names.empty()) rows = help_row("", text::join(names, ", "), 2);
  return out + help_block("Other commands", rows);
}

/// The examples show the common uses of a command, so they also decide which flags are common.
std::set<const described_option*> common_flags_of(const described_command& c) {
  std::set<std::string> mentioned;
  std::istringstream words(c.footer);
  for (std::string word; words >> word;)
    mentioned.emplace(text::trim(word.substr(0, word.find('=')), ".,;"));
  std::vector<const described_option*> flags;
  for (const auto& o : c.options)
    if (!o.is_argument) flags.push_back(&o);
  const auto rank = [&](const described_option* o) {
    if (o->required) return 0;
    return std::ranges::any_of(o->names, [&](const auto& name) { return mentioned.contains(name); }) ? 1 : 2;
  };
  std::ranges::sort(flags, {}, [&](const described_option* o) { return std::pair(rank(o), o - c.options.data()); });
  flags.resize(std::min(flags.size(), common_flags_max));
  return {flags.begin(), flags.end()};
}

std::string options_help(const described_command& c, help_detail detail) {
  const auto common = common_flags_of(c);
  const auto add_once = [](std::vector<std::string>& to, const std::string& title) {
    if (std::ranges::count(to, title) == 0) to.push_back(title);
  };
  std::vector<std::string> titles{"Arguments"}, topics;
  std::map<std::string, std::string> rows;
  std::size_t omitted = 0;
  for (const auto& o : c.options) {
    if (detail != help_detail::all && !o.is_argument && !common.contains(&o)) {
      ++omitted;
      if (o.group != default_flag_group) add_once(topics, o.group.substr(0, o.group.find(" (")));
      continue;
    }
    auto title = detail == help_detail::all ? o.group : std::string(default_flag_group);
    if (o.is_argument) title = titles.front();
    add_once(titles, title);
    rows[title] += help_row(option_synopsis(o), option_summary(o));
  }
  std::string out;
  for (const auto& title : titles)
    out += help_block(title, rows[title]);
  if (omitted == 0) return out;
  out += fmt::format("\nRun '{} --help-all' to list all {} flags.", invocation(c), common.size() + omitted);
  return out + (topics.empty() ? "\n" : " They also cover:\n" + help_row("", text::join(topics, ", "), 2));
}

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
  add_commands(program, out);
  return out;
}

std::string command_help(const CLI::App& command, help_detail detail, std::span<const help_section> sections) {
  const auto c = describe_command(command);
  auto out = fmt::format("{}\n\nUsage: {}", as_sentence(c.description), usage(c));
  if (!c.commands.empty()) out += command.get_require_subcommand_min() > 0 ? " COMMAND" : " [COMMAND]";
  out += c.footer.empty() ? "\n" : fmt::format("\n\n{}\n", text::trim(c.footer, "\n"));
  out += subcommands_help(c.commands, detail, c.path.empty() ? sections : std::span<const help_section>());
  if (detail != help_detail::overview) return out + options_help(c, detail);
  return out + fmt::format("\nRun '{} COMMAND --help' for the examples and flags of a command.\n", invocation(c));
}

void use_readable_help(CLI::App& program, std::span<const help_section> sections) {
  program.formatter_fn([sections](const CLI::App* command, const std::string&, CLI::AppFormatMode mode) {
    return command_help(*command, mode == CLI::AppFormatMode::All ? help_detail::all : help_detail::common, sections);
  });
  program.set_help_flag("-h,--help", "Show this help");
  program.set_help_all_flag("--help-all", "Show all flags");
}

namespace {

/// Text as man(7) takes it: minus signs that can be copied, and no line that begins like a request.
std::string escape(const std::string& text) {
  std::string out;
  bool at_begin = true;
  for (char c : text) {
    if (at_begin && (c == '.' || c == '\'')) out += "\\&";
    if (c == '\\')
      out += "\\e";
    else if (c == '-')
      out += "\\-";
    else
      out += c;
    at_begin = c == '\n';
  }
  return out;
}

std::string option_entry(const described_option& o) {
  auto head = fmt::format(".TP\n\\fB{}\\fR", escape(fmt::format("{}", fmt::join(o.names, ", "))));
  if (!o.value.empty() && !o.is_argument) head += fmt::format(" \\fI{}\\fR", escape(o.value));
  return fmt::format("{}\n{}\n", head, escape(option_summary(o)));
}

std::string command_entry(const described_command& c) {
  auto out = fmt::format(".SS \"{}\"\n{}\n", escape(usage(c)), escape(as_sentence(c.description)));
  std::string group = "Options";
  for (auto& o : c.options) {
    if (o.group != group && !o.is_argument) out += fmt::format(".PP\n{}:\n", escape(o.group));
    if (!o.is_argument) group = o.group;
    out += option_entry(o);
  }
  if (!c.footer.empty()) out += fmt::format(".PP\n.EX\n{}\n.EE\n", escape(c.footer));
  return out;
}

std::string markdown_item(described_option o) {
  // The introduction explains how the variables of node settings are named.
  if (o.group != default_flag_group) o.environment.clear();
  return fmt::format("- `{}`: {}\n", o.is_argument ? argument_synopsis(o) : option_synopsis(o),
                     text::escape_characters(text::replace_all(option_summary(o), "\n", " "), "<*"));
}

/// The flags that the page has described so far.
struct flag_links {
  std::map<std::string, std::string> section_of;         ///< By the flag's list item
  std::map<std::string, std::set<std::string>> flags_in; ///< By the link to the section

  /// Returns false if an earlier section has described the flag.
  bool add(const std::string& item, const std::string& name, const std::string& section) {
    if (!section_of.emplace(item, section).second) return false;
    flags_in[section].insert(name);
    return true;
  }
};

/// Names the flags that a command shares with a section. For a long list, it names the exceptions.
std::string markdown_flag_names(const std::set<std::string>& names, std::set<std::string> others) {
  constexpr std::size_t listed_max = 20;
  std::erase_if(others, [&](const auto& name) { return names.contains(name); });
  if (names.size() <= std::max(listed_max, others.size())) return fmt::format("`{}`", text::join(names, "`, `"));
  return others.empty() ? "all flags" : fmt::format("all flags except `{}`", text::join(others, "`, `"));
}

/// Lists the flags that many commands share. If a flag has several meanings, only the most frequent one is listed.
std::string markdown_shared_flags(const std::vector<described_command>& commands, flag_links& links) {
  constexpr int commands_min = 8;
  std::map<std::string, std::map<std::string, int>> uses;
  for (const auto& c : commands)
    for (const auto& o : c.options)
      if (!o.is_argument) ++uses[text::join(o.names, "/")][markdown_item(o)];
  std::string out = "\n## Shared flags\n\n";
  for (const auto& [name, meanings] : uses) {
    const auto most = std::ranges::max_element(meanings, {}, [](const auto& meaning) { return meaning.second; });
    if (most->second < commands_min) continue;
    out += most->first;
    links.add(most->first, name, "[Shared](#shared-flags)");
  }
  return out;
}

std::string markdown_entry(const described_command& c, flag_links& links) {
  const auto link = fmt::format("See [{}](#troupe-{})", c.path, text::replace_all(c.path, " ", "-"));
  std::map<std::string, std::set<std::string>> elsewhere;
  std::string items, grouped, group;
  for (const auto& o : c.options) {
    const auto item = markdown_item(o), name = text::join(o.names, "/");
    if (!o.is_argument && !links.add(item, name, link)) {
      elsewhere[links.section_of.at(item)].insert(name);
    } else if (o.is_argument || o.group == default_flag_group) {
      items += item;
    } else {
      grouped += o.group == group ? item : fmt::format("\n{}:\n\n{}", o.group, item);
      group = o.group;
    }
  }
  for (const auto& [section, names] : elsewhere)
    items += fmt::format("- {}: {}\n", section, markdown_flag_names(names, links.flags_in.at(section)));
  std::vector<std::string> aliases;
  for (const auto& child : c.commands)
    if (child.names.size() > 1) aliases.push_back(text::join(child.names, "/"));
  if (!aliases.empty()) items += fmt::format("- Aliases: `{}`\n", text::join(aliases, "`, `"));
  return fmt::format("\n## troupe {}\n\n{}\n{}{}{}", c.path, as_sentence(c.description), items.empty() ? "" : "\n",
                     items, grouped);
}

constexpr auto end_of_page = R"(.SH FILES
.TP
.I /var/lib/troupe
The node's data directory: its store, images, volumes and logs, and the administrator's
.IR kubeconfig .
.TP
.I /etc/default/troupe
Environment variables for
.BR troupe.service ,
such as TROUPE_API_PORT=6443.
.SH SEE ALSO
.BR kubectl (1),
.BR systemctl (1),
.BR journalctl (1)
)";

} // namespace

std::string manual_page(const std::vector<described_command>& commands, const std::string& version) {
  auto& program = commands.front();
  // Without a date: the same program has the same page.
  auto out = fmt::format(".TH TROUPE 1 \"\" \"troupe {}\" \"User Commands\"\n.SH NAME\ntroupe \\- "
                         "Kubernetes\\-compatible cluster in one binary\n.SH SYNOPSIS\n.B troupe\n.I COMMAND\n"
                         "[\\fIOPTION\\fR]...\n.SH DESCRIPTION\n{}\n",
                         escape(version), escape(as_sentence(program.description)));
  out += ".PP\nEvery command takes \\fB\\-\\-help\\fR and \\fB\\-\\-help\\-all\\fR. "
         "Flags override environment variables.\n";
  if (!program.footer.empty()) out += fmt::format(".PP\n.EX\n{}\n.EE\n", escape(program.footer));
  out += ".SH COMMANDS\n";
  for (auto& c : commands)
    if (!c.path.empty()) out += command_entry(c);
  return out + end_of_page;
}

std::string markdown_reference(const std::vector<described_command>& commands) {
  std::string out =
      "# Commands and flags\n\nThis page is the output of `troupe manual --markdown`. For examples and "
      "notes, run a command with\n`--help`, or with `--help-all` to include every flag and its environment variable.\n"
      "Node settings have variables named after their flags: `--api-port` has `TROUPE_API_PORT`.\n";
  flag_links links;
  out += markdown_shared_flags(commands, links);
  for (auto& c : commands)
    if (!c.path.empty()) out += markdown_entry(c, links);
  return out;
}

} // namespace troupe::tools
