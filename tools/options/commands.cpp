#include "tools/options/commands.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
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

std::string usage(const described_command& c) {
  auto out = "troupe" + (c.path.empty() ? "" : " " + c.path);
  bool flags = false;
  for (auto& o : c.options)
    flags |= !o.is_argument;
  if (flags) out += " [OPTION]...";
  for (auto& o : c.options) {
    if (!o.is_argument) continue;
    auto name = o.names.front() + (o.repeats ? "..." : "");
    out += o.required ? " " + name : " [" + name + "]";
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

/// Escapes the characters that Markdown would interpret in a table cell.
std::string markdown_cell(const std::string& text) {
  return text::escape_characters(text::replace_all(text, "\n", " "), "|<*");
}

std::string markdown_entry(const described_command& c) {
  auto out = fmt::format("\n## troupe {}\n\n{}\n\n```text\n{}\n```\n", c.path, as_sentence(c.description), usage(c));
  if (!c.options.empty()) out += "\n| Option | Description |\n|---|---|\n";
  for (auto& o : c.options)
    out += fmt::format("| `{}` | {} |\n", option_synopsis(o), markdown_cell(option_summary(o)));
  return c.footer.empty() ? out : out + fmt::format("\n```text\n{}\n```\n", c.footer);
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
  out += ".PP\nEvery command takes \\fB\\-h\\fR and \\fB\\-\\-help\\fR. Flags override environment variables.\n";
  if (!program.footer.empty()) out += fmt::format(".PP\n.EX\n{}\n.EE\n", escape(program.footer));
  out += ".SH COMMANDS\n";
  for (auto& c : commands)
    if (!c.path.empty()) out += command_entry(c);
  return out + end_of_page;
}

std::string markdown_reference(const std::vector<described_command>& commands) {
  std::string out = "# Commands and flags\n\nThis page is the output of `troupe manual --markdown`. Every command also "
                    "accepts `--help`.\n";
  for (auto& c : commands)
    if (!c.path.empty()) out += markdown_entry(c);
  return out;
}

namespace {

/// In single quotes, which these shells end, escape and begin again for a quote.
std::string shell_quote(const std::string& text) { return fmt::format("'{}'", text::replace_all(text, "'", "'\\''")); }

/// The first line says enough.
std::string brief(const std::string& text) { return text.substr(0, text.find('\n')); }

const described_command& at_path(const std::vector<described_command>& all, const std::string& path) {
  return *std::find_if(all.begin(), all.end(), [&](auto& c) { return c.path == path; });
}

std::string below(const std::string& path, const std::string& name) { return path.empty() ? name : path + " " + name; }

bool takes_arguments(const described_command& c) {
  return std::any_of(c.options.begin(), c.options.end(), [](auto& o) { return o.is_argument; });
}

constexpr auto bash_functions = R"sh(
_troupe() {
  local current=${COMP_WORDS[COMP_CWORD]} path='' option='' word i
  local commands flags valued
  _troupe_at ''
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=${COMP_WORDS[i]}
    if [[ $word == '=' ]]; then continue
    elif [[ -n $option ]]; then option=''
    elif [[ " $valued " == *" $word "* ]]; then option=$word
    elif [[ " $commands " == *" $word "* ]]; then
      path="${path:+$path }$word"
      _troupe_at "$path"
    fi
  done
  [[ $current == '=' ]] && current=''
  COMPREPLY=()
  if [[ -n $option ]]; then
    mapfile -t COMPREPLY < <(compgen -W "$(_troupe_choices "$path" "$option")" -- "$current")
  elif [[ $current == -* ]]; then
    mapfile -t COMPREPLY < <(compgen -W "$flags" -- "$current")
  elif [[ -n $commands ]]; then
    mapfile -t COMPREPLY < <(compgen -W "$commands" -- "$current")
  fi
}
complete -o default -F _troupe troupe
)sh";

} // namespace

std::string bash_completion(const std::vector<described_command>& commands) {
  std::string places, choices;
  for (auto& c : commands) {
    std::vector<std::string> flags{"-h", "--help"}, valued;
    for (auto& o : c.options) {
      if (o.is_argument) continue;
      flags.insert(flags.end(), o.names.begin(), o.names.end());
      if (!o.value.empty()) valued.insert(valued.end(), o.names.begin(), o.names.end());
      for (auto& name : o.names)
        if (!o.choices.empty())
          choices += fmt::format("    {}) echo {} ;;\n", shell_quote(c.path + ":" + name),
                                 shell_quote(fmt::format("{}", fmt::join(o.choices, " "))));
    }
    places += fmt::format("    '{}') commands='{}' flags='{}' valued='{}' ;;\n", c.path, fmt::join(c.commands, " "),
                          fmt::join(flags, " "), fmt::join(valued, " "));
  }
  return fmt::format("# Completion of troupe for bash\n_troupe_at() {{\n  case $1 in\n{}  esac\n}}\n"
                     "_troupe_choices() {{\n  case $1:$2 in\n{}  esac\n}}{}",
                     places, choices, bash_functions);
}

namespace {

/// Of _arguments, where brackets and colons have a meaning.
std::string zsh_text(const std::string& text) { return text::escape_characters(brief(text), "[]:\\"); }

std::string zsh_function(const std::string& path) {
  auto out = "_troupe" + (path.empty() ? "" : "_" + path);
  std::replace(out.begin(), out.end(), ' ', '_');
  return out;
}

std::string zsh_action(const described_option& o) {
  return o.choices.empty() ? "_files" : fmt::format("({})", fmt::join(o.choices, " "));
}

std::string zsh_command(const std::vector<described_command>& all, const described_command& c) {
  std::string out = fmt::format("{}() {{\n  local state\n  _arguments -C", zsh_function(c.path));
  out += " \\\n    '(-h --help)'{-h,--help}'[show the help]'";
  for (auto& o : c.options) {
    if (o.is_argument) continue;
    for (auto& name : o.names) {
      auto value = o.value.empty() ? "" : fmt::format(":{}:{}", zsh_text(o.value), zsh_action(o));
      out += " \\\n    " +
             shell_quote(fmt::format("{}{}[{}]{}", o.repeats ? "*" : "", name, zsh_text(o.description), value));
    }
  }
  if (c.commands.empty()) return out + (takes_arguments(c) ? " \\\n    '*:argument:_files'\n}\n" : "\n}\n");
  out += " \\\n    '1:command:->command' \\\n    '*::argument:->below'\n  case $state in\n    command)\n      local -a "
         "commands=(";
  std::string cases;
  for (auto& name : c.commands) {
    auto& next = at_path(all, below(c.path, name));
    out += "\n        " + shell_quote(name + ":" + zsh_text(next.description));
    cases += fmt::format("        {}) {} ;;\n", name, zsh_function(next.path));
  }
  return out + ")\n      _describe command commands ;;\n    below)\n      case $words[1] in\n" + cases +
         "      esac ;;\n  esac\n}\n";
}

} // namespace

std::string zsh_completion(const std::vector<described_command>& commands) {
  std::string out = "#compdef troupe\n# Completion of troupe for zsh\n";
  for (auto& c : commands)
    out += zsh_command(commands, c);
  // The file is the body of _troupe when it is loaded for the first time.
  return out + "[ \"$funcstack[1]\" = _troupe ] && _troupe \"$@\" || compdef _troupe troupe\n";
}

std::string fish_completion(const std::vector<described_command>& commands) {
  std::string names, rules;
  for (auto& c : commands) {
    auto here = fmt::format("complete -c troupe -n \"__troupe_at '{}'\"", c.path);
    if (!c.path.empty()) names += " " + shell_quote(c.path);
    if (!takes_arguments(c)) rules += here + " -f\n";
    for (auto& name : c.commands)
      rules += fmt::format("{} -a {} -d {}\n", here, name,
                           shell_quote(brief(at_path(commands, below(c.path, name)).description)));
    for (auto& o : c.options) {
      if (o.is_argument) continue;
      rules += here;
      for (auto& name : o.names)
        rules += name.starts_with("--") ? " -l " + name.substr(2) : " -s " + name.substr(1);
      if (!o.choices.empty())
        rules += fmt::format(" -x -a '{}'", fmt::join(o.choices, " "));
      else if (!o.value.empty())
        rules += " -r -F";
      rules += " -d " + shell_quote(brief(o.description)) + "\n";
    }
  }
  return fmt::format(R"fish(# Completion of troupe for fish
set -g __troupe_commands{}
function __troupe_at
    set -l path ''
    for word in (commandline -opc)[2..-1]
        set -l next (string trim -- "$path $word")
        contains -- $next $__troupe_commands; and set path $next
    end
    test "$path" = "$argv[1]"
end
{})fish",
                     names, rules);
}

} // namespace troupe::tools
