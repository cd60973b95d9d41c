#include "policies/api/cli/jsonpath.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/text.hpp"

namespace troupe::policies::kubectl {

namespace {

using matches = std::vector<view>;

/// The first of these characters outside of quotes and inner brackets.
std::size_t find_outside(std::string_view text, std::string_view wanted, std::size_t from = 0) {
  char in_quotes = 0;
  int depth = 0;
  for (auto i = from; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\\')
      ++i;
    else if (in_quotes != 0)
      in_quotes = c == in_quotes ? '\0' : in_quotes;
    else if (depth <= 0 && wanted.find(c) != wanted.npos)
      return i;
    else if (c == '"' || c == '\'')
      in_quotes = c;
    else if (c == '[')
      ++depth;
    else if (c == ']')
      --depth;
  }
  return text.npos;
}

bool is_quoted_text(std::string_view text) {
  return text.size() >= 2 && (text[0] == '"' || text[0] == '\'') && text.back() == text[0];
}

std::string unquoted_text(std::string_view text) {
  std::string out;
  for (std::size_t i = 1; i + 1 < text.size(); ++i) {
    const bool escaped = text[i] == '\\';
    const char c = text[escaped ? ++i : i];
    out += !escaped ? c : c == 'n' ? '\n' : c == 't' ? '\t' : c == 'r' ? '\r' : c;
  }
  return out;
}

matches children_of(view parent) {
  auto out = parent.items();
  for (const auto& member : parent.members())
    out.push_back(member.second);
  return out;
}

void add_containers(matches& to, view from) {
  if (from.size() == 0) return;
  to.push_back(from);
  for (const auto child : children_of(from))
    add_containers(to, child);
}

matches follow_path(matches current, std::string_view path, bool allow_missing);

json::value operand_of(view item, const std::string& text) {
  if (is_quoted_text(text)) return json::value(unquoted_text(text));
  if (!text.starts_with('@') && !text.starts_with('.') && !text.starts_with('$')) return parse_json(text);
  const auto found = follow_path({item}, text, true);
  if (found.size() > 1) fail("can only compare one element at a time");
  return found.empty() ? json::value() : found[0].value();
}

bool passes_filter(view item, const std::string& filter) {
  const auto at = find_outside(filter, "!<>=");
  if (at == filter.npos) return !follow_path({item}, filter, true).empty();
  const auto end = std::min(filter.find_first_not_of("!<>=", at), filter.size());
  const auto operation = filter.substr(at, end - at);
  const auto left = operand_of(item, trim(filter.substr(0, at))), right = operand_of(item, trim(filter.substr(end)));
  if (left.is_null() || right.is_null()) return false;
  const bool numbers = left.is_number() && right.is_number();
  if (!numbers && left.kind() != right.kind()) fail("incompatible types for comparison");
  const double order =
      numbers ? left.to_number<double>() - right.to_number<double>() : view(left).text().compare(view(right).text());
  if (!contains({"==", "!=", "<", "<=", ">", ">="}, operation)) fail("unrecognized filter operator {}", operation);
  if (operation == "!=") return order != 0;
  return order == 0 ? has(operation, "=") : has(operation, order < 0 ? "<" : ">");
}

void add_slice(matches& to, view list, const std::string& range) {
  if (!list) return;
  const auto parts = split(range == "*" ? ":" : range, ':');
  const auto length = static_cast<std::int64_t>(list.size());
  const auto part = [&](std::size_t index, std::int64_t otherwise) {
    if (index >= parts.size() || parts[index].empty()) return otherwise;
    if (!parse_integer(parts[index]) || parts.size() > 3) fail("invalid array index {}", range);
    return *parse_integer(parts[index]);
  };
  auto first = part(0, 0);
  if (!list.value().is_array())
    fail("{} is not array or slice", list.value().is_object() ? "map[string]interface {}" : "string");
  if (first < 0) first += length;
  auto end = parts.size() == 1 ? std::min(first, length) + 1 : part(1, length);
  if (end < 0 && parts.size() > 1) end += length;
  if (first == end) return;
  if (first < 0 || first >= length) fail("array index out of bounds: index {}, length {}", first, length);
  if (end < 0 || end > length) fail("array index out of bounds: index {}, length {}", end - 1, length);
  if (first > end) fail("starting index {} is greater than ending index {}", first, end);
  const auto step = std::min(part(2, 1), length);
  if (step <= 0) fail("step must be > 0");
  for (; first < end; first += step)
    to.push_back(list.item(static_cast<std::size_t>(first)));
}

matches follow_brackets(const matches& current, const std::string& inside, bool allow_missing) {
  matches out;
  if (inside.starts_with("?(")) {
    if (!inside.ends_with(')')) fail("unterminated filter");
    for (const auto list : current)
      for (const auto item : list.items())
        if (passes_filter(item, inside.substr(2, inside.size() - 3))) out.push_back(item);
    return out;
  }
  for (const auto& choice : split(inside, ',')) {
    const auto one = trim(choice);
    if (is_quoted_text(one)) {
      for (const auto each : follow_path(current, "." + one.substr(1, one.size() - 2), allow_missing))
        out.push_back(each);
    } else {
      for (const auto list : current)
        add_slice(out, list, one);
    }
  }
  return out;
}

matches follow_path(matches current, std::string_view path, bool allow_missing) {
  for (std::size_t at = 0; at < path.size();) {
    matches next;
    if (path[at] == '@' || path[at] == '$' || path[at] == ' ') {
      ++at;
      continue;
    }
    if (path[at] == '[') {
      const auto end = find_outside(path, "]", at + 1);
      if (end == path.npos) fail("unterminated array");
      next = follow_brackets(current, std::string(path.substr(at + 1, end - at - 1)), allow_missing);
      at = end + 1;
    } else if (path.substr(at, 2) == "..") {
      for (const auto each : current)
        add_containers(next, each);
      ++at;
    } else if (path[at] == '.') {
      std::string name;
      for (++at; at < path.size() && !has(".[]$@{}, ", path.substr(at, 1)); ++at)
        name += path[path[at] == '\\' && at + 1 < path.size() ? ++at : at];
      if (name.empty()) continue;
      for (const auto each : current) {
        if (name == "*")
          for (const auto child : children_of(each))
            next.push_back(child);
        else if (each.value().is_object() && each.value().get_object().contains(name))
          next.push_back(each.member(name));
      }
      if (next.empty() && !current.empty() && !allow_missing) fail("{} is not found", name);
    } else {
      fail("unrecognized identifier {}", path.substr(at, path.find_first_of(".[ ", at) - at));
    }
    current = std::move(next);
  }
  return current;
}

struct template_piece {
  bool action;
  std::string text;
};

std::string matches_text(const matches& found, bool as_json) {
  json::array values;
  words texts;
  for (const auto each : found) {
    if (as_json)
      values.push_back(each.value());
    else
      texts.push_back(each ? each.text() : "null");
  }
  return as_json ? go_json(values, {.indent = 4}) + "\n" : join(texts, " ");
}

/// Up to the `{end}` of this level, whose place it answers. Without `to` the pieces are only passed over.
std::size_t render_pieces(const std::vector<template_piece>& pieces, std::size_t at, view current,
                          jsonpath_options options, std::string* to) {
  for (; at < pieces.size(); ++at) {
    const auto& [action, text] = pieces[at];
    if (action && text == "end") break;
    if (action && text.starts_with("range ")) {
      if (to != nullptr)
        for (const auto each : follow_path({current}, text.substr(6), options.allow_missing))
          render_pieces(pieces, at + 1, each, options, to);
      at = render_pieces(pieces, at + 1, {}, options, nullptr);
    } else if (to != nullptr) {
      *to += !action ? text
             : is_quoted_text(text)
                 ? unquoted_text(text)
                 : matches_text(follow_path({current}, text, options.allow_missing), options.as_json);
    }
  }
  return std::min(at, pieces.size());
}

} // namespace

std::vector<view> find_by_path(view root, std::string_view expression, bool allow_missing) {
  if (expression.starts_with('{') && expression.ends_with('}'))
    expression = expression.substr(1, expression.size() - 2);
  return follow_path({root}, (expression.starts_with('.') ? "" : ".") + std::string(expression), allow_missing);
}

std::string render_jsonpath(view root, std::string_view source, jsonpath_options options) {
  std::vector<template_piece> pieces;
  for (std::size_t at = 0; at < source.size();) {
    const auto open = source.find('{', at);
    pieces.push_back({false, std::string(source.substr(at, open - at))});
    if (open == source.npos) break;
    const auto close = find_outside(source, "}", open);
    if (close == source.npos) fail("error parsing jsonpath {}, unclosed action", source);
    pieces.push_back({true, trim(source.substr(open + 1, close - open - 1))});
    at = close + 1;
  }
  std::string out;
  try {
    if (render_pieces(pieces, 0, root, options, &out) < pieces.size()) fail("not in range, nothing to end");
  } catch (const failure& why) {
    fail("error executing jsonpath {}: {}", quote(source), why.message);
  }
  return out;
}

} // namespace troupe::policies::kubectl
