#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include "tools/options/commands.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::tools {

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
