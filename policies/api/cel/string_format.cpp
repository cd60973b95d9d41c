// `format`, as in version 2 of cel-go's strings library, which Kubernetes has.
#include "policies/api/cel/functions.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/api/label_syntax.hpp"
#include <algorithm>
#include <charconv>
#include <cmath>
#include <fmt/format.h>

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

} // namespace troupe::policies::cel
