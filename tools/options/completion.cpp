#include "tools/options/completion.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <csignal>
#include <unistd.h>

namespace troupe::tools {

namespace {

constexpr std::string_view bash_template = R"script(FUNCTION() {
  local line=${COMP_LINE:0:COMP_POINT} words
  read -ra words <<< "$line"
  [[ $line == *' ' ]] && words+=('')
  local program=${words[0]} last=${words[-1]} breaks=${COMP_WORDBREAKS//[^=:]/}
  type -P -- "$program" >/dev/null || program=PROGRAM
  mapfile -t COMPREPLY < <(command "$program" __candidates "${words[@]:1}" 2>/dev/null </dev/null)
  COMPREPLY=("${COMPREPLY[@]%%$'\t'*}")
  # Bash replaces only the text after the last "=" or ":".
  local kept=${last%"${last##*[$breaks]}"}
  COMPREPLY=("${COMPREPLY[@]#"$kept"}")
}
complete -o default -F FUNCTION PROGRAM
)script";

constexpr std::string_view zsh_template = R"script(#compdef PROGRAM
_PROGRAM() {
  local -a found
  local line tab=$'\t' program=${words[1]}
  whence -p -- "$program" >/dev/null || program=PROGRAM
  for line in ${(f)"$(command "$program" __candidates "${(@)words[2,CURRENT]}" 2>/dev/null </dev/null)"}; do
    line=${line//:/\\:}
    found+=("${line/$tab/:}")
  done
  if (( ${#found} )); then _describe value found; else compset -P '*='; _files; fi
}
# When zsh autoloads this file, the file is the body of the function.
if [[ ${funcstack[1]} == _PROGRAM ]]; then _PROGRAM "$@"; else compdef _PROGRAM PROGRAM; fi
)script";

constexpr std::string_view fish_template = R"script(function __PROGRAM_candidates
  set -l line (commandline -opc)
  set -l last (commandline -ct)
  set -l program $line[1]
  set -e line[1]
  command -sq -- $program; or set program PROGRAM
  command -sq -- $program; or return 1
  set -g __PROGRAM_found (command $program __candidates $line "$last" 2>/dev/null </dev/null)
  set -q __PROGRAM_found[1]
end
complete -c PROGRAM -f -n __PROGRAM_candidates -a '$__PROGRAM_found'
)script";

const described_option* flag_with_value(const described_command& command, const std::string& name) {
  for (const auto& option : command.options)
    if (!option.is_argument && !option.value.empty() && std::ranges::count(option.names, name) > 0) return &option;
  return nullptr;
}

const described_command* subcommand_named(const std::vector<described_command>& all, const described_command& parent,
                                          const std::string& word) {
  for (const auto& child : parent.commands) {
    if (std::ranges::count(child.names, word) == 0) continue;
    const auto path = parent.path + (parent.path.empty() ? "" : " ") + child.names.front();
    return &*std::ranges::find(all, path, &described_command::path);
  }
  return nullptr;
}

void offer_candidate(partial_line& line, const std::string& word, const std::string& description = {}) {
  if (!word.starts_with(line.value)) return;
  const auto summary = description.substr(0, description.find('\n'));
  line.candidates.push_back(line.prefix + word + (summary.empty() ? "" : "\t") + summary);
}

void offer_flags(partial_line& line, const described_command& command) {
  for (const auto* name : {"-h", "--help", "--help-all"})
    offer_candidate(line, name, "Show the help");
  for (const auto& option : command.options)
    for (const auto& name : option.names)
      offer_candidate(line, name, option.description);
}

void offer_arguments(partial_line& line, const described_command& command) {
  for (const auto& child : command.commands) {
    // Each subcommand is offered once: by its name if that matches, otherwise by an alias.
    const auto name = std::ranges::find_if(child.names, [&](const auto& each) { return each.starts_with(line.value); });
    if (name != child.names.end()) offer_candidate(line, *name, child.description);
  }
  std::size_t position = 0;
  for (const auto& option : command.options) {
    if (!option.is_argument) continue;
    if (position++ != line.arguments.size()) continue;
    for (const auto& choice : option.choices)
      offer_candidate(line, choice);
  }
}

} // namespace

std::string completion_script(std::string_view shell, std::string_view program) {
  const auto other = shell == "zsh" ? zsh_template : fish_template;
  const auto script = text::replace_all(shell == "bash" ? bash_template : other, "PROGRAM", program);
  // Users name the bash function when they set up completion for an alias.
  return text::replace_all(script, "FUNCTION", program == "troupe" ? "_troupe" : "_troupe_kubectl");
}

bool is_safe_candidate(std::string_view word) {
  return !word.empty() && std::ranges::all_of(word, [](char c) {
    return text::is_alnum(c) || std::string_view("-_./:@=+").find(c) != std::string_view::npos;
  });
}

void limit_completion_time() {
  std::signal(SIGALRM, [](int) { ::_exit(0); });
  ::alarm(2);
}

partial_line parse_partial_line(const std::vector<described_command>& all, std::vector<std::string> typed) {
  partial_line line;
  if (typed.empty()) typed.emplace_back();
  line.value = typed.back();
  typed.pop_back();
  const auto* command = &all.front();
  const described_option* pending = nullptr;
  for (const auto& word : typed) {
    if (word == "--") return {};
    if (pending != nullptr) {
      line.flags[pending->names.back()] = word;
      pending = nullptr;
    } else if (word.starts_with('-')) {
      const auto equals = word.find('=');
      const auto* option = flag_with_value(*command, word.substr(0, equals));
      if (equals == std::string::npos)
        pending = option;
      else if (option != nullptr)
        line.flags[option->names.back()] = word.substr(equals + 1);
    } else if (const auto* child = subcommand_named(all, *command, word)) {
      command = child;
    } else if (word != "help" || !command->path.empty()) {
      line.arguments.push_back(word);
    }
  }
  line.command = command->path;
  if (const auto equals = line.value.find('='); pending == nullptr && equals != std::string::npos) {
    pending = flag_with_value(*command, line.value.substr(0, equals));
    if (pending != nullptr) line.prefix = line.value.substr(0, equals + 1);
    line.value.erase(0, line.prefix.size());
  }
  if (pending != nullptr) {
    line.flag = pending->names.back();
    for (const auto& choice : pending->choices)
      offer_candidate(line, choice);
  } else if (line.value.starts_with('-')) {
    offer_flags(line, *command);
  } else {
    offer_arguments(line, *command);
  }
  return line;
}

} // namespace troupe::tools
