#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <charconv>
#include <cmath>
#include <fmt/format.h>

// `format`, as in version 2 of cel-go's strings library, which Kubernetes has.

namespace troupe::policies::cel {

namespace {

/// Thrown to `format_string`.
struct format_failure {
  std::string message;
};

[[noreturn]] void refuse_argument(std::string_view rule, const value& given) {
  throw format_failure{fmt::format("error during formatting: {}, was given {}", rule, type_name(given))};
}

void append_formatted(context& run, std::string& out, const value& v, int depth);

void append_container(context& run, std::string& out, const value& v, int depth) {
  const bool list = v.kind == kind::list;
  std::vector<entry> entries;
  for (std::size_t i = 0; i < v.size; ++i)
    entries.push_back(list ? entry{{}, element_at(run, v, i)} : entry{key_at(v, i), content_at(run, v, i)});
  if (!list)
    std::sort(entries.begin(), entries.end(), [](const entry& a, const entry& b) {
      return std::pair(a.key.kind != kind::string, scalar_text(a.key)) <
             std::pair(b.key.kind != kind::string, scalar_text(b.key));
    });
  out += list ? '[' : '{';
  for (const auto& each : entries) {
    if (&each != entries.data()) out += ", ";
    if (!list) append_formatted(run, out, each.key, depth), out += ':';
    append_formatted(run, out, each.content, depth);
  }
  out += list ? ']' : '}';
}

/// Inside of lists and maps values look like literals.
void append_formatted(context& run, std::string& out, const value& v, int depth) {
  run.descend(depth);
  run.expect_room(out.size());
  if (v.kind == kind::list || v.has_entries()) return append_container(run, out, v, depth + 1);
  if (v.kind == kind::optional || v.kind == kind::opaque || v.failed())
    refuse_argument("string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, "
                    "durations, and timestamps",
                    v);
  const auto text = scalar_text(v);
  if (v.kind == kind::bytes && !is_utf8(text)) throw format_failure{"invalid UTF-8 in bytes, cannot convert to string"};
  if (depth == 0) {
    out += text;
    return;
  }
  if (v.is_text())
    out += (v.kind == kind::bytes ? "b" : "") + api::quote_string(text);
  else if (v.kind == kind::float64)
    out += std::isfinite(v.real) ? fmt::format("{:.6f}", v.real) : api::quote_string(text);
  else if (v.kind == kind::timestamp)
    out += "timestamp(\"" + text + "\")";
  else if (v.kind == kind::duration)
    out += "duration(\"" + text + "\")";
  else
    out += text;
}

std::string formatted_real(const value& v, char clause, int precision) {
  const bool special =
      v.kind == kind::string && (v.text() == "NaN" || v.text() == "Infinity" || v.text() == "-Infinity");
  if (v.kind != kind::float64 && !special)
    refuse_argument(clause == 'f' ? "fixed-point clause can only be used on doubles"
                                  : "scientific clause can only be used on doubles",
                    v);
  const double number = special ? parse_double(v.text()).value() : v.real;
  if (!std::isfinite(number)) return std::isnan(number) ? "NaN" : number > 0 ? "\u221E" : "-\u221E";
  if (clause == 'e') return fmt::format("{:.{}e}", number, precision);
  auto digits = fmt::format("{:.{}f}", number, precision);
  const std::size_t sign = digits[0] == '-';
  for (auto end = std::min(digits.find('.'), digits.size()); end > sign + 3; end -= 3)
    digits.insert(end - 3, 1, ',');
  return digits;
}

std::string formatted_integer(const value& v, char clause) {
  const bool hex = to_lower(clause) == 'x';
  std::string out;
  if (v.kind == kind::int64 || v.kind == kind::uint64) {
    const int base = hex ? 16 : clause == 'd' ? 10 : clause == 'o' ? 8 : 2;
    char digits[72];
    out.assign(digits, v.kind == kind::int64 ? std::to_chars(digits, std::end(digits), v.integer, base).ptr
                                             : std::to_chars(digits, std::end(digits), v.natural, base).ptr);
  } else if (v.kind == kind::boolean && clause == 'b') {
    out = v.boolean ? "1" : "0";
  } else if (v.is_text() && hex) {
    out = text::to_hex(v.text());
  } else {
    refuse_argument(hex             ? "only integers, byte buffers, and strings can be formatted as hex"
                    : clause == 'd' ? "decimal clause can only be used on integers"
                    : clause == 'o' ? "octal clause can only be used on integers"
                                    : "only integers and bools can be formatted as binary",
                    v);
  }
  return clause == 'X' ? text::upper(out) : out;
}

/// Takes what follows a percent sign off `rest`.
void append_clause(context& run, std::string& out, std::string_view& rest, const value& argument) {
  std::optional<std::uint8_t> precision = 6;
  if (rest.starts_with('.')) {
    const auto end = rest.find_first_not_of("0123456789", 1);
    precision = end == rest.npos ? std::nullopt : parse_integer<std::uint8_t>(rest.substr(1, end - 1));
    if (!precision) throw format_failure{"could not parse formatting clause: error while parsing precision"};
    rest.remove_prefix(end);
  }
  const auto letter = rest.substr(0, character_offset(rest, 1));
  const char clause = rest[0];
  rest.remove_prefix(1);
  run.expect_room(out.size());
  if (clause == 's')
    append_formatted(run, out, argument, 0);
  else if (clause == 'f' || clause == 'e')
    out += formatted_real(argument, clause, *precision);
  else if (std::string_view("dbxXo").find(clause) != rest.npos)
    out += formatted_integer(argument, clause);
  else
    throw format_failure{
        fmt::format("could not parse formatting clause: unrecognized formatting clause \"{}\"", letter)};
}

} // namespace

value format_string(const call& c) {
  std::string out;
  std::size_t used = 0;
  try {
    for (auto rest = c[0].text(); !rest.empty();) {
      const char first = rest[0];
      const bool doubled = rest.starts_with("%%");
      rest.remove_prefix(1 + doubled);
      if (first != '%' || doubled) {
        out += first;
        continue;
      }
      if (rest.empty()) throw format_failure{"unexpected end of string"};
      if (used == c[1].size) throw format_failure{fmt::format("index {} out of range", used)};
      append_clause(c.run, out, rest, element_at(c.run, c[1], used++));
    }
  } catch (const format_failure& failure) {
    c.run.work(100 + out.size());
    return c.run.error(failure.message);
  }
  return c.run.text(out);
}

// Offsets count characters, not bytes.

namespace {

value out_of_range(const call& c, std::int64_t index) {
  return c.run.error(fmt::format("index out of range: {}", index));
}
std::int64_t length_of(const call& c) { return std::int64_t(size_of(c.run, c[0])); }

/// The optional argument that says how many at most; a negative one sets no limit.
std::uint64_t count_limit(const call& c, std::size_t index) {
  return c.count() > index && c[index].integer >= 0 ? std::uint64_t(c[index].integer) : unbounded;
}

value character_at(const call& c) {
  if (c[1].integer < 0 || c[1].integer > length_of(c)) return out_of_range(c, c[1].integer);
  const auto rest = c[0].text().substr(character_offset(c[0].text(), std::size_t(c[1].integer)));
  return text_value(rest.substr(0, character_offset(rest, 1)));
}

value first_index_of(const call& c) {
  const auto from = c.count() == 3 ? c[2].integer : 0;
  if (c[1].size == 0) return int_value(from);
  if (from < 0) return out_of_range(c, from);
  const auto text = c[0].text();
  const auto found = find_text(text, c[1].text(), character_offset(text, std::size_t(from)));
  return int_value(found == text.npos ? -1 : std::int64_t(count_characters(text.substr(0, found))));
}

value last_index_of(const call& c) {
  const auto length = length_of(c), from = c.count() == 3 ? c[2].integer : length - 1;
  if (c[1].size == 0) return int_value(c.count() == 3 ? from : length);
  if (c.count() == 3 && from < 0) return out_of_range(c, from);
  if (from < 0 || from >= length || c[1].size > c[0].size) return int_value(-1);
  // Backwards, since only the search forwards takes linear time.
  const auto text = c[0].text().substr(0, character_offset(c[0].text(), std::size_t(from)) + c[1].size),
             part = c[1].text();
  const auto found = find_text(std::string(text.rbegin(), text.rend()), std::string(part.rbegin(), part.rend()));
  if (found == text.npos) return int_value(-1);
  return int_value(std::int64_t(count_characters(text.substr(0, text.size() - found - part.size()))));
}

value with_case(const call& c, bool upper) { return c.run.text((upper ? text::upper : text::lower)(c[0].text())); }

value replaced(const call& c) {
  auto rest = c[0].text();
  const auto old = c[1].text();
  std::string out;
  for (std::uint64_t count = 0; count < count_limit(c, 3); ++count) {
    // What is empty is found before every character and at the end.
    if (old.empty() && count > 0 && rest.empty()) break;
    const auto found = old.empty() ? character_offset(rest, count > 0) : find_text(rest, old);
    if (found == rest.npos) break;
    c.run.work(1);
    c.run.expect_room(out.size() + found + c[2].size);
    out.append(rest.substr(0, found)).append(c[2].text());
    rest.remove_prefix(found + old.size());
  }
  return c.run.text(out.append(rest));
}

value split_string(const call& c) {
  auto rest = c[0].text();
  const auto separator = c[1].text();
  const auto limit = count_limit(c, 2);
  std::vector<value> parts;
  if (limit == 0 || (separator.empty() && rest.empty())) return c.run.list(parts);
  while (parts.size() + 1 < limit) {
    const auto found = separator.empty() ? character_offset(rest, 1) : find_text(rest, separator);
    if (found >= rest.size()) break;
    c.run.expect_room(parts.size() * sizeof(value));
    parts.push_back(text_value(rest.substr(0, found)));
    rest.remove_prefix(found + separator.size());
  }
  parts.push_back(text_value(rest));
  return c.run.list(parts);
}

value substring_of(const call& c) {
  const auto length = length_of(c), begin = c[1].integer, end = c.count() == 3 ? c[2].integer : length;
  if (c.count() == 3 && begin > end)
    return c.run.error(fmt::format("invalid substring range. start: {}, end: {}", begin, end));
  for (const auto index : {begin, end})
    if (index < 0 || index > length) return out_of_range(c, index);
  const auto text = c[0].text();
  return text_value(
      text.substr(0, character_offset(text, std::size_t(end))).substr(character_offset(text, std::size_t(begin))));
}

/// Unicode's white space.
bool is_blank(std::string_view character) {
  constexpr std::string_view blanks = " \t\n\v\f\r\u0085\u00A0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007"
                                      "\u2008\u2009\u200A\u2028\u2029\u202F\u205F\u3000";
  return !character.empty() && blanks.find(character) != blanks.npos;
}

value trimmed(const call& c) {
  auto text = c[0].text();
  while (is_blank(text.substr(0, character_offset(text, 1))))
    text.remove_prefix(character_offset(text, 1));
  while (!text.empty()) {
    auto last = text.size() - 1;
    while (last > 0 && is_continuation(text[last]))
      --last;
    if (!is_blank(text.substr(last))) break;
    text = text.substr(0, last);
  }
  return text_value(text);
}

value joined_strings(const call& c) {
  std::string out;
  for (std::size_t i = 0; i < c[0].size; ++i) {
    const auto element = element_at(c.run, c[0], i);
    if (element.failed()) return element;
    if (element.kind != kind::string) return c.run.error("join: invalid input: " + scalar_text(element));
    if (i > 0 && c.count() == 2) out += c[1].text();
    c.run.expect_room(out.size() + element.size);
    out += element.text();
  }
  return c.run.text(out);
}

value quoted_string(const call& c) {
  constexpr std::string_view special = "\a\b\f\n\r\t\v\\\"", letters = "abfnrtv\\\"";
  std::string out = "\"";
  for (char each : c[0].text()) {
    if (const auto found = special.find(each); found != special.npos)
      out += {'\\', letters[found]};
    else
      out += each;
  }
  return c.run.text(out + '"');
}

value escaped_pointer_key(const call& c) {
  return c.run.text(text::replace_all(text::replace_all(c[0].text(), "~", "~0"), "/", "~1"));
}

/// The pattern of a call, with the work of compiling it and of one search counted.
error_or<pattern> pattern_of(const call& c) {
  auto& recent = c.run.recent_pattern;
  if (!c.regex && (!recent || recent->source() != c[1].text())) {
    auto compiled = pattern::compile(c[1].text());
    c.run.work(100 * c[1].size + (compiled ? 500 + 50 * compiled->size() : 4'000'000));
    if (!compiled) return compiled;
    recent = std::move(*compiled);
  }
  const auto& found = c.regex ? *c.regex : recent.value();
  c.run.work(c[0].size * found.size() / 16);
  return found;
}

value regex_matches(const call& c) {
  const auto regex = pattern_of(c);
  return regex ? bool_value(regex->matches(c[0].text())) : c.run.error(regex.error().message());
}

value regex_find(const call& c) {
  const auto regex = pattern_of(c);
  return regex ? text_value(regex->find(c[0].text()).value_or(""))
               : c.run.error("Illegal regex: " + regex.error().message());
}

value regex_find_all(const call& c) {
  const auto regex = pattern_of(c);
  if (!regex) return c.run.error("Illegal regex: " + regex.error().message());
  const auto text = c[0].text();
  std::vector<value> all;
  for (std::size_t from = 0, previous_end = text.npos; from <= text.size() && all.size() < count_limit(c, 2);) {
    // Each search may read to the end of the text.
    c.run.work(8 + (text.size() - from) / 32);
    const auto found = regex->find(text, from);
    if (!found) break;
    const auto end = std::size_t(found->data() - text.data()) + found->size();
    if (!found->empty() || end != previous_end) all.push_back(text_value(*found));
    previous_end = end;
    from = found->empty() ? end + std::max<std::size_t>(1, character_offset(text.substr(end), 1)) : end;
  }
  return c.run.list(all);
}

constexpr declaration string_table[] = {
    {"string::contains(string) -> bool",
     [](const call& c) { return bool_value(find_text(c[0].text(), c[1].text()) != std::string_view::npos); },
     pricing::substring_search},
    {"string::startsWith(string) -> bool",
     [](const call& c) { return bool_value(c[0].text().starts_with(c[1].text())); }, pricing::affix},
    {"string::endsWith(string) -> bool", [](const call& c) { return bool_value(c[0].text().ends_with(c[1].text())); },
     pricing::affix},
    {"string::matches(string) -> bool", regex_matches, pricing::regex},
    {"matches(string, string) -> bool", regex_matches, pricing::regex},
    {"string::find(string) -> string", regex_find, pricing::regex},
    {"string::findAll(string) -> list<string>", regex_find_all, pricing::regex},
    {"string::findAll(string, int) -> list<string>", regex_find_all, pricing::regex},
    {"string::charAt(int) -> string", character_at, pricing::short_text},
    {"string::indexOf(string) -> int", first_index_of, pricing::traversal},
    {"string::indexOf(string, int) -> int", first_index_of, pricing::traversal},
    {"string::lastIndexOf(string) -> int", last_index_of, pricing::traversal},
    {"string::lastIndexOf(string, int) -> int", last_index_of, pricing::traversal},
    {"string::lowerAscii() -> string", [](const call& c) { return with_case(c, false); }, pricing::scan},
    {"string::upperAscii() -> string", [](const call& c) { return with_case(c, true); }, pricing::scan},
    {"string::replace(string, string) -> string", replaced, pricing::replace},
    {"string::replace(string, string, int) -> string", replaced, pricing::replace},
    {"string::split(string) -> list<string>", split_string, pricing::split},
    {"string::split(string, int) -> list<string>", split_string, pricing::split},
    {"string::substring(int) -> string", substring_of, pricing::scan},
    {"string::substring(int, int) -> string", substring_of, pricing::scan},
    {"string::trim() -> string", trimmed, pricing::scan},
    {"string::format(list<dyn>) -> string", format_string, pricing::format},
    {"list<string>::join() -> string", joined_strings, pricing::join},
    {"list<string>::join(string) -> string", joined_strings, pricing::join},
    {"strings.quote(string) -> string", quoted_string, pricing::quote},
    {"jsonpatch.escapeKey(string) -> string", escaped_pointer_key, pricing::scan},
};

} // namespace

std::span<const declaration> string_functions() { return string_table; }

} // namespace troupe::policies::cel
