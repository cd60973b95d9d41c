#include "policies/diagnostics/chaos/app/pipeline.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <map>
#include <re2/re2.h>
#include <utility>

namespace troupe::policies::chaos::app {

namespace {

// On Debian 12, sh is a dash without pipefail. The options give bash the same `echo`, `{a,b}` and `$(...)`.
constexpr const char* pipefail_launcher = R"sh(
(set -o pipefail) 2>/dev/null && exec /bin/sh -o pipefail -ec "$1" sh
command -v bash >/dev/null && exec bash -p +B -O inherit_errexit -O xpg_echo -o pipefail -ec "$1" sh
echo "cannot run a pipeline, because /bin/sh has no pipefail option; install bash" >&2; exit 127)sh";

// The status 213 means that the relay broke the pipe. A trap tests it, because `||` would disable -e in the writer.
// The writer may read `$?`, and the script may change PATH or define functions with the names of the relay's commands.
constexpr const char* relay_function = R"sh(troupe_guard() { trap '[ "$?" != 213 ] || exit 0' EXIT; return "$1"; }; )sh"
                                       R"sh(troupe_path=$PATH; troupe_relay() { export PATH="$troupe_path"; )sh"
                                       R"sh(unset -f cat head timeout wc; cat 2>/dev/null && return; )sh"
                                       R"sh(timeout 1 head -c 4194304 >/dev/null || :; )sh"
                                       R"sh([ "$(head -c 1 | wc -c)" = 0 ] || return 213; }; )sh";
constexpr const char* before_pipe_writer = R"sh( ( troupe_guard "$?" && :; )sh";
constexpr const char* after_pipe_operator = " troupe_relay ) | ";

/// Reads just enough of the shell's grammar to find each command that writes to a pipe.
class pipe_finder {
public:
  explicit pipe_finder(std::string_view script) : script_(script) { read_commands({}); }

  [[nodiscard]] bool has_pipes() const { return !insertions_.empty(); }

  /// A script that was not understood stays as it is, so that the shell runs it or reports the error.
  [[nodiscard]] std::string with_relays() const {
    if (!is_valid_) return std::string(script_);
    std::string out = relay_function;
    std::size_t copied = 0;
    for (const auto& [position, code] : insertions_) {
      out.append(script_.substr(copied, position - copied)).append(code);
      copied = position;
    }
    return out.append(script_.substr(copied));
  }

private:
  static constexpr std::size_t no_command = std::string_view::npos;
  static constexpr int depth_max = 100;

  [[nodiscard]] bool has_more() const { return is_valid_ && at_ < script_.size(); }
  [[nodiscard]] bool is_at(std::string_view token) const { return script_.substr(at_).starts_with(token); }
  void advance() { at_ = std::min(at_ + 1, script_.size()); }

  bool take(std::string_view token) {
    if (!is_at(token)) return false;
    at_ += token.size();
    return true;
  }

  std::string_view read_until(std::string_view token) {
    const auto start = at_;
    at_ = std::min(script_.find(token, at_), script_.size());
    return script_.substr(start, at_ - start);
  }

  void skip_blanks() {
    while (take(" ") || take("\t") || take("\\\n")) {
    }
    if (is_at("#")) read_until("\n");
  }

  /// Reads the rest of a quotation or an expansion.
  void read_enclosed(std::string_view closer, bool is_quoted) {
    if (++depth_ > depth_max) is_valid_ = false;
    while (has_more() && !is_at(closer)) {
      if (closer == ")" && take("("))
        read_enclosed(")", is_quoted);
      else
        read_word_part(is_quoted);
    }
    if (!take(closer)) is_valid_ = false;
    --depth_;
  }

  void read_word_part(bool is_quoted) {
    if (take("\"")) return read_enclosed("\"", true);
    if (take("${")) return read_enclosed("}", is_quoted);
    if (take("$(")) return is_at("(") ? read_enclosed(")", false) : read_commands(")");
    if (take("`")) return read_commands("`");
    if ((in_backquotes_ && is_at("\\")) || (!is_quoted && is_at("$'"))) is_valid_ = false; // Other escapes apply.
    if (!is_quoted && take("'"))
      read_until("'");
    else
      take("\\");
    advance();
  }

  std::string_view read_word() {
    const std::string_view separators = in_backquotes_ ? " \t\n;&|<>()`" : " \t\n;&|<>()";
    skip_blanks();
    const auto start = at_;
    while (has_more() && separators.find(script_[at_]) == std::string_view::npos)
      read_word_part(false);
    return script_.substr(start, at_ - start);
  }

  bool read_redirection() {
    if (take("<<<")) return true;
    const bool strips_tabs = take("<<-");
    if (!strips_tabs && !take("<<"))
      return take(">&") || take("<&") || take(">|") || take("&>") || take("<") || take(">");
    std::erase_if(here_delimiters_.emplace_back(std::string(read_word()), strips_tabs).first,
                  [](char c) { return c == '"' || c == '\'' || c == '\\'; });
    return true;
  }

  /// Also skips the here-documents that the line has announced.
  bool read_newline() {
    if (!take("\n")) return false;
    for (const auto& [delimiter, strips_tabs] : std::exchange(here_delimiters_, {}))
      for (bool is_last = false; has_more() && !is_last; advance()) {
        const auto line = read_until("\n");
        is_last = line.substr(strips_tabs ? std::min(line.find_first_not_of('\t'), line.size()) : 0) == delimiter;
      }
    return true;
  }

  /// In the patterns of `case`, a bar separates alternatives.
  void skip_patterns() {
    while (has_more() && !take(")")) {
      const auto word = read_word();
      if (word == "esac") {
        at_ -= word.size();
        return;
      }
      if (word.empty() && !is_at(")") && !read_newline()) advance();
    }
  }

  /// Reads the rest of a compound command, if the word begins one.
  bool read_compound(std::string_view word) {
    static const std::map<std::string_view, std::string_view> closers{
        {"{", "}"}, {"if", "fi"}, {"case", "esac"}, {"for", "done"}, {"while", "done"}, {"until", "done"}};
    // These change the grammar, or work differently in a subshell.
    static constexpr std::string_view unsupported[] = {"alias", "coproc", "jobs", "select", "time"};
    if (std::ranges::count(unsupported, word) > 0) is_valid_ = false;
    if (word == "[[") read_until(" ]]");
    if (word == "for" || word == "function") read_word();
    if (word == "case") skip_patterns();
    const auto found = closers.find(word);
    if (found != closers.end()) read_commands(found->second);
    return found != closers.end() || word == "function";
  }

  /// Reads an operator that ends the command which began at `start`.
  bool read_separator(std::size_t start) {
    if (take(";;") || take(";&")) {
      skip_patterns();
      return true;
    }
    if (read_newline() || take(";") || take("||") || take("&&")) return true;
    if (!is_at("&>") && take("&")) {
      background_end_ = at_;
      return true;
    }
    if (!take("|&") && !take("|")) return false;
    if (start == no_command) is_valid_ = false;
    if (background_end_ > start) return true; // A relay would wait for the writer's background processes.
    insertions_[start] += before_pipe_writer;
    insertions_[at_] += after_pipe_operator;
    return true;
  }

  void read_commands(std::string_view closer) {
    static constexpr std::string_view prefixes[] = {"!", "do", "then", "elif", "else"};
    if (++depth_ > depth_max) is_valid_ = false;
    const bool was_in_backquotes = std::exchange(in_backquotes_, in_backquotes_ || closer == "`");
    auto start = no_command;
    bool is_closed = false, follows_compound = false;
    while (!is_closed) {
      skip_blanks();
      if (!has_more()) break;
      const bool allows_keyword = std::exchange(follows_compound, false) || start == no_command;
      if (read_separator(start)) {
        start = no_command;
        continue;
      }
      start = std::min(start, at_);
      if ((closer == ")" || closer == "`") && take(closer)) {
        is_closed = true;
      } else if (take("(")) {
        is_at("(") ? read_enclosed(")", false) : read_commands(")");
        follows_compound = true;
      } else if (!read_redirection()) {
        const auto word = read_word();
        if (word.empty()) is_valid_ = false;
        if (!allows_keyword) continue;
        is_closed = word == closer;
        follows_compound = read_compound(word);
        if (std::ranges::count(prefixes, word) > 0) start = no_command;
      }
    }
    if (!is_closed && !closer.empty()) is_valid_ = false;
    in_backquotes_ = was_in_backquotes;
    --depth_;
  }

  std::string_view script_;
  std::size_t at_ = 0;
  int depth_ = 0;
  bool is_valid_ = true, in_backquotes_ = false;
  std::size_t background_end_ = 0; ///< The position after the latest `&`
  std::vector<std::pair<std::string, bool>> here_delimiters_;
  std::map<std::size_t, std::string> insertions_;
};

} // namespace

std::vector<std::string> shell_command(const std::string& script) {
  if (troupe::text::replace_all(script, "||", "").find('|') == std::string::npos)
    return {"/bin/sh", "-ec", script, "sh"};
  return {"/bin/sh", "-c", pipefail_launcher, "sh", pipe_finder(script).with_relays()};
}

bool has_nested_pipeline(std::string_view script) {
  const RE2 inner_shell(R"re(sh(?:\s+-\w+)*\s+-\w*c\w*\s+('[^']*'|"(?:[^"\\]|\\.)*"))re");
  re2::StringPiece rest(script.data(), script.size());
  for (std::string word; RE2::FindAndConsume(&rest, inner_shell, &word);)
    if (word.find("pipefail") == std::string::npos &&
        pipe_finder(std::string_view(word).substr(1, word.size() - 2)).has_pipes())
      return true;
  return false;
}

} // namespace troupe::policies::chaos::app
