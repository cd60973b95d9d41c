#include "policies/api/cli/go_template.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <charconv>
#include <fmt/printf.h>

namespace troupe::policies::kubectl {

namespace {

using operands = std::vector<json::value>;

/// Text, or the words of an action.
struct template_part {
  std::string text;
  words tokens;
};

/// Reads up to the "}}", where `at` is afterwards.
words action_tokens(std::string_view source, std::size_t& at) {
  words out;
  while (at < source.size() && source.substr(at, 2) != "}}") {
    const char c = source[at];
    auto end = at + 1;
    if (c == '"' || c == '`') {
      while (end < source.size() && source[end] != c)
        end += c == '"' && source[end] == '\\' ? 2 : 1;
      ++end;
    } else if (source.substr(at, 2) == "/*") {
      at = std::min(source.find("*/", at), source.size()) + 2;
      continue;
    } else if (source.substr(at, 2) == ":=") {
      ++end;
    } else if (!has("(|,= \t\r\n", source.substr(at, 1)) && (c != ')' || source.substr(end, 1) == ".")) {
      // A keyword or a function name also ends at a field or a variable, as in "range.items".
      const bool name = c >= 'a' && c <= 'z';
      end = std::min(source.find_first_of(name ? "()|,:=} \t\r\n.$\"`" : "()|,:=} \t\r\n", end), source.size());
    }
    if (const auto token = trim(source.substr(at, end - at)); !token.empty()) out.push_back(token);
    at = end;
  }
  if (at >= source.size()) fail("unclosed action");
  return out;
}

std::vector<template_part> template_parts(std::string_view source) {
  std::vector<template_part> out;
  for (std::size_t at = 0; at < source.size();) {
    const auto open = source.find("{{", at);
    out.push_back({std::string(source.substr(at, open - at)), {}});
    if (open == source.npos) break;
    at = open + 2;
    auto tokens = action_tokens(source, at);
    at += 2;
    if (!tokens.empty() && tokens.front() == "-") {
      out.back().text.erase(out.back().text.find_last_not_of(" \t\r\n") + 1);
      tokens.erase(tokens.begin());
    }
    if (!tokens.empty() && tokens.back() == "-") {
      at = source.find_first_not_of(" \t\r\n", at);
      tokens.pop_back();
    }
    out.push_back({"", std::move(tokens)});
  }
  return out;
}

/// Decodes a Go string literal. Templates use escapes that JSON lacks, such as \033 and \x1b for colors.
std::string string_literal(std::string_view token) {
  constexpr std::string_view letters = "abfnrtv\\\"", characters = "\a\b\f\n\r\t\v\\\"";
  std::string out;
  for (std::size_t at = 1; at + 1 < token.size(); ++at) {
    const bool escape = token[at] == '\\';
    const char c = token[escape ? ++at : at];
    if (!escape || letters.find(c) != letters.npos) {
      out += escape ? characters[letters.find(c)] : c;
      continue;
    }
    const std::size_t size = c == 'x' ? 2 : c == 'u' ? 4 : c == 'U' ? 8 : 3;
    const auto digits = token.substr(size == 3 ? at : ++at, size);
    std::uint32_t code = 0;
    const auto* end = std::from_chars(digits.data(), digits.data() + digits.size(), code, size == 3 ? 8 : 16).ptr;
    if (std::cmp_not_equal(end - digits.data(), size) || code > (size < 4 ? 0xFFU : 0x10FFFFU))
      fail("invalid escape in string {}", token);
    if (size < 4)
      out += static_cast<char>(code);
    else
      text::append_utf8(out, code);
    at += size - 1;
  }
  return out;
}

/// Moves `at` to the last token of the operand, without evaluating it.
void skip_operand(const words& tokens, std::size_t& at) {
  for (int open = 0; at < tokens.size(); ++at) {
    open += tokens[at] == "(" ? 1 : tokens[at][0] == ')' ? -1 : 0;
    if (open == 0) return;
  }
  fail("unclosed left paren");
}

std::string shown_value(view value) {
  words parts;
  for (const auto each : value.items())
    parts.push_back(shown_value(each));
  for (const auto& [key, each] : value.members())
    parts.push_back(key + ":" + shown_value(each));
  if (!value.value().is_structured()) return value ? value.text() : "<nil>";
  return (value.value().is_object() ? "map[" : "[") + join(parts, " ") + "]";
}

bool counts_as_true(view value) {
  if (value.value().is_structured()) return value.size() != 0;
  return !value.text().empty() && (value.value().is_string() || (value != "0" && value != "false"));
}

std::string formatted(const operands& given) {
  const auto format = view(given.at(0)).text();
  std::string out;
  for (std::size_t at = 0, next = 1; at < format.size(); ++at) {
    const auto end = format[at] == '%' ? format.find_first_not_of("+-# .0123456789", at + 1) : format.npos;
    if (end == format.npos) {
      out += format[at];
      continue;
    }
    const auto head = format.substr(at, end - at);
    const char verb = format[at = end];
    if (verb == '%' || next == given.size()) {
      out += verb == '%' ? "%" : fmt::format("%!{}(MISSING)", verb);
      continue;
    }
    const auto& value = given[next++];
    if (value.is_int64() && has("dxXo", {&verb, 1}))
      out += fmt::sprintf(head + verb, value.get_int64());
    else if (value.is_number() && has("feg", {&verb, 1}))
      out += fmt::sprintf(head + verb, value.to_number<double>());
    else
      out += fmt::sprintf(head + 's', verb == 'q' ? quote(shown_value(value)) : shown_value(value));
  }
  return out;
}

json::value compared(const std::string& name, const operands& given) {
  const auto &a = given.at(0), &b = given.at(1);
  if (name == "eq") return std::find(given.begin() + 1, given.end(), a) != given.end();
  if (name == "ne") return a != b;
  if (a.is_number() != b.is_number()) fail("incompatible types for comparison");
  const double order =
      a.is_number() ? a.to_number<double>() - b.to_number<double>() : view(a).text().compare(view(b).text());
  return order == 0 ? name[1] == 'e' : (order < 0) == (name[0] == 'l');
}

json::value sliced(const operands& given) {
  if (given.empty() || given.size() > 3) fail("wrong number of args for slice");
  if (!given[0].is_string() && !given[0].is_array()) fail("can't slice item {}", view(given[0]));
  const view whole = given[0];
  const auto size = static_cast<std::int64_t>(given[0].is_string() ? whole.text().size() : whole.size());
  const auto from = given.size() > 1 ? view(given[1]).number(-1) : 0;
  const auto to = given.size() > 2 ? view(given[2]).number(-1) : size;
  if (from < 0 || from > to || to > size) fail("slice index out of range: {}:{}", from, to);
  if (given[0].is_array()) return json::array(given[0].get_array().begin() + from, given[0].get_array().begin() + to);
  return json::value(whole.text().substr(static_cast<std::size_t>(from), static_cast<std::size_t>(to - from)));
}

/// Implements the functions `html`, `js` and `urlquery`.
std::string escaped_for(const std::string& language, std::string_view text) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const auto among = [c](std::string_view set) { return set.find(c) != set.npos; };
    if (language == "urlquery" && std::isalnum(byte) == 0 && !among("-_.~"))
      out += c == ' ' ? "+" : fmt::format("%{:02X}", byte);
    else if (language == "html" && among("<>&'\""))
      out += c == '<' ? "&lt;" : c == '>' ? "&gt;" : c == '&' ? "&amp;" : fmt::format("&#{}", +byte) + ";";
    else if (language == "js" && (byte < ' ' || among("<>&=")))
      out += fmt::format("\\u{:04X}", byte);
    else
      out.append(language == "js" && among("\\'\"") ? "\\" : "").push_back(c);
  }
  return out;
}

json::value call_function(const std::string& name, const operands& given) {
  if (name == "slice") return sliced(given);
  if (contains({"html", "js", "urlquery"}, name))
    return json::value(escaped_for(name, view(call_function("print", given)).text()));
  if (name == "print" || name == "println") {
    std::string out;
    for (std::size_t i = 0; i < given.size(); ++i) {
      const bool apart = i > 0 && (name == "println" || (!given[i].is_string() && !given[i - 1].is_string()));
      out += (apart ? " " : "") + shown_value(given[i]);
    }
    return json::value(name == "println" ? out + "\n" : out);
  }
  const bool compares = contains({"eq", "ne", "lt", "le", "gt", "ge"}, name);
  if (!compares && !contains({"printf", "not", "len", "base64decode", "and", "or", "index", "exists"}, name))
    fail("function {} not defined", quote(name));
  if (given.size() < (compares ? 2U : 1U)) fail("wrong number of args for {}", name);
  view first = given[0];
  if (compares) return compared(name, given);
  if (name == "printf") return json::value(formatted(given));
  if (name == "not") return !counts_as_true(first);
  if (name == "len") return static_cast<std::int64_t>(given[0].is_string() ? first.text().size() : first.size());
  if (name == "base64decode") return json::value(from_base64(first.text()));
  if (name == "and" || name == "or")
    return *std::find_if(given.begin(), given.end() - 1,
                         [&](auto& each) { return counts_as_true(each) == (name == "or"); });
  for (std::size_t i = 1; i < given.size(); ++i) {
    const auto index = static_cast<std::size_t>(view(given[i]).number());
    if (name == "index" && given[i].is_int64() && index >= first.size()) fail("index out of range: {}", view(given[i]));
    first = given[i].is_int64() ? first.item(index) : first.member(view(given[i]).text());
  }
  return name == "index" ? first.value() : json::value(static_cast<bool>(first));
}

class template_run {
public:
  template_run(std::string_view source, view root, bool allow_missing)
      : parts_(template_parts(source)), variables_{{"$", root.value()}}, allow_missing_(allow_missing) {}

  std::string result(view root) {
    if (run(0, root, true) < parts_.size()) fail("unexpected {{{{end}}}}");
    if (!jump_.empty()) fail("{} outside of a range", jump_);
    return std::move(out_);
  }

private:
  /// Up to the `else` or `end` of this level, whose place it answers. What is not `live` is only passed over.
  std::size_t run(std::size_t at, view dot, bool live) {
    for (; at < parts_.size(); ++at) {
      const auto& tokens = parts_[at].tokens;
      live = live && jump_.empty();
      if (tokens.empty()) {
        if (live) out_ += parts_[at].text;
      } else if (tokens[0] == "end" || tokens[0] == "else") {
        break;
      } else if (contains({"if", "with", "range"}, tokens[0])) {
        at = block(at, 0, dot, live);
      } else if (tokens[0] == "define" || tokens[0] == "block" || tokens[0] == "template") {
        if (live && tokens[0] != "define") call_template(tokens, dot);
        if (tokens[0] != "template") at = run(at + 1, dot, false);
        if (at >= parts_.size()) fail("unexpected EOF");
      } else if (live && (tokens[0] == "break" || tokens[0] == "continue")) {
        jump_ = tokens[0];
      } else if (live) {
        std::size_t next = 0;
        const auto names = declared(tokens, next);
        const auto value = bound_pipeline(names, tokens, next, dot);
        if (names.empty()) out_ += value.is_null() ? "<no value>" : shown_value(value);
      }
    }
    return at;
  }

  void call_template(const words& tokens, view dot) {
    constexpr int depth_max = 200;
    if (tokens.size() < 2) fail("missing template name");
    const auto found = std::find_if(parts_.begin(), parts_.end(), [&](const template_part& each) {
      return each.tokens.size() > 1 && contains({"define", "block"}, each.tokens[0]) && each.tokens[1] == tokens[1];
    });
    if (found == parts_.end()) fail("template {} not defined", tokens[1]);
    if (++depth_ > depth_max) fail("exceeded maximum template depth ({})", depth_max);
    std::size_t next = 2;
    const auto argument = tokens.size() > next ? pipeline(tokens, next, dot) : json::value();
    auto outer = std::exchange(variables_, {});
    variables_.emplace_back("$", argument);
    run(static_cast<std::size_t>(found - parts_.begin()) + 1, argument, true);
    variables_ = std::move(outer);
    --depth_;
  }

  std::size_t block(std::size_t at, std::size_t next, view dot, bool live) {
    const auto& tokens = parts_[at].tokens;
    const auto keyword = tokens[next++];
    const auto names = declared(tokens, next);
    const auto outer_scope = variables_.size();
    const auto value = live ? bound_pipeline(names, tokens, next, dot) : json::value();
    const auto enter = [&, scope = variables_.size()](json::value key, view inner) {
      if (names.size() == 2) variable(names[0]) = std::move(key);
      if (!names.empty()) variable(names.back()) = inner.value();
      run(at + 1, keyword == "if" ? dot : inner, true);
      variables_.resize(scope);
      return keyword != "range" || std::exchange(jump_, {}) != "break";
    };
    if (keyword == "range") {
      std::int64_t index = 0;
      for (const auto each : view(value).items())
        if (!enter(index++, each)) break;
      for (; value.is_int64() && index < value.get_int64(); ++index)
        if (!enter(index, json::value(index))) break;
      for (const auto& [key, each] : view(value).members())
        if (!enter(json::value(key), each)) break;
    } else if (counts_as_true(value)) {
      enter(nullptr, value);
    }
    auto end = run(at + 1, dot, false);
    if (end < parts_.size() && parts_[end].tokens[0] == "else") {
      const bool otherwise = live && !counts_as_true(value);
      end = parts_[end].tokens.size() > 1 ? block(end, 1, dot, otherwise) : run(end + 1, dot, otherwise);
    }
    if (end >= parts_.size()) fail("unexpected EOF");
    variables_.resize(outer_scope);
    return end;
  }

  /// Evaluates the pipeline at `at`, and declares (:=) or assigns (=) the variables before it.
  json::value bound_pipeline(const words& names, const words& tokens, std::size_t at, view dot) {
    const bool declares = !names.empty() && tokens[at - 1] == ":=";
    auto value = pipeline(tokens, at, dot);
    for (const auto& name : names)
      (declares ? variables_.emplace_back(name, nullptr).second : variable(name)) = value;
    return value;
  }

  static words declared(const words& tokens, std::size_t& at) {
    words names;
    for (auto i = at; i + 1 < tokens.size() && tokens[i][0] == '$'; i += 2) {
      names.push_back(tokens[i]);
      if (tokens[i + 1] == ",") continue;
      if (!tokens[i + 1].ends_with('=') || tokens[i + 1].size() > 2) break;
      at = i + 2;
      return names;
    }
    return {};
  }

  json::value pipeline(const words& tokens, std::size_t& at, view dot) {
    operands piped;
    for (;; ++at) {
      if (at >= tokens.size()) fail("missing value for command");
      const auto& head = tokens[at];
      const bool function = head[0] >= 'a' && head[0] <= 'z' && !contains({"true", "false", "nil"}, head);
      operands given;
      for (at += function ? 1 : 0; at < tokens.size() && tokens[at] != "|" && tokens[at][0] != ')'; ++at) {
        // `and` and `or` stop at the operand that decides the result.
        if ((head == "and" || head == "or") && !given.empty() && counts_as_true(given.back()) == (head == "or"))
          skip_operand(tokens, at);
        else
          given.push_back(operand(tokens, at, dot));
      }
      given.insert(given.end(), piped.begin(), piped.end());
      if (!function && given.size() != 1) fail("can't give argument to non-function {}", head);
      piped.assign(1, function ? call_function(head, given) : given[0]);
      if (at >= tokens.size() || tokens[at] != "|") return std::move(piped[0]);
    }
  }

  json::value operand(const words& tokens, std::size_t& at, view dot) {
    const auto& token = tokens[at];
    if (token == "(") {
      const auto inner = pipeline(tokens, ++at, dot);
      if (at >= tokens.size()) fail("unclosed left paren");
      return field(inner, cut(tokens[at], ".").second);
    }
    if (token[0] == '.') return field(dot, token.substr(1));
    if (token[0] == '`') return json::value(token.substr(1, token.size() - 2));
    if (token[0] == '"') return json::value(string_literal(token));
    if (token[0] != '$') return parse_json(token == "nil" ? "null" : token);
    const auto [name, path] = cut(token, ".");
    return field(variable(name), path);
  }

  json::value& variable(const std::string& name) {
    for (auto each = variables_.rbegin(); each != variables_.rend(); ++each)
      if (each->first == name) return each->second;
    fail("undefined variable {}", quote(name));
  }

  [[nodiscard]] json::value field(view from, const std::string& path) const {
    if (!path.empty() && !allow_missing_ && !from[path]) fail("map has no entry for key {}", quote(path));
    return (path.empty() ? from : from[path]).value();
  }

  std::vector<template_part> parts_;
  std::vector<std::pair<std::string, json::value>> variables_; ///< Those of the innermost scope are last.
  bool allow_missing_;
  std::string out_;
  std::string jump_; ///< "break" or "continue", until the innermost range handles it.
  int depth_ = 0;
};

} // namespace

std::string render_go_template(view root, std::string_view source, bool allow_missing) {
  try {
    return template_run(source, root, allow_missing).result(root);
  } catch (const failure& why) {
    fail("error executing template {}: {}", quote(source), why.message);
  }
}

} // namespace troupe::policies::kubectl
