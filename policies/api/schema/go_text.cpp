#include "policies/api/schema/go_text.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <fmt/format.h>

namespace troupe::policies::schema {

namespace {

using text::is_digit;

/// One element of a time layout as Go splits it.
struct element {
  std::string_view layout;
  int digits;    ///< 0 for literal text
  int low, high; ///< allowed values; the texts of the ranges below
  std::string_view range;
};

constexpr element elements[] = {
    {"2006", 4, 0, 9999, ""},   {"-", 0, 0, 0, ""}, {"01", 2, 1, 12, "month"},  {"-", 0, 0, 0, ""},
    {"02", 2, 1, 31, "day"},    {"T", 0, 0, 0, ""}, {"15", 2, 0, 23, "hour"},   {":", 0, 0, 0, ""},
    {"04", 2, 0, 59, "minute"}, {":", 0, 0, 0, ""}, {"05", 2, 0, 59, "second"},
};

struct time_reader {
  std::string_view text, layout, rest;

  error_or<> cannot(std::string_view wanted) const {
    return failure(fmt::format("parsing time {} as {}: cannot parse {} as {}", go_quote(text), go_quote(layout),
                               go_quote(rest), go_quote(wanted)));
  }
  error_or<> out_of_range(std::string_view what) const {
    return failure(fmt::format("parsing time {}: {} out of range", go_quote(text), what));
  }

  error_or<> fraction(bool micro) {
    constexpr std::string_view wanted = ".000000";
    std::size_t digits = 0;
    if (!rest.empty() && (rest[0] == '.' || rest[0] == ','))
      while (digits + 1 < rest.size() && is_digit(rest[digits + 1]))
        ++digits;
    if (micro && (digits < 6)) return cannot(wanted);
    if (micro) digits = 6;
    if (digits > 0) rest.remove_prefix(digits + 1);
    return {};
  }

  error_or<> zone() {
    constexpr std::string_view wanted = "Z07:00";
    if (!rest.empty() && rest[0] == 'Z') {
      rest.remove_prefix(1);
      return {};
    }
    auto digit = [&](std::size_t at) { return is_digit(rest[at]); };
    if (rest.size() < 6 || (rest[0] != '+' && rest[0] != '-') || !digit(1) || !digit(2) || rest[3] != ':' ||
        !digit(4) || !digit(5))
      return cannot(wanted);
    if ((rest[1] - '0') * 10 + (rest[2] - '0') > 24) return out_of_range("time zone offset hour");
    if ((rest[4] - '0') * 10 + (rest[5] - '0') > 60) return out_of_range("time zone offset minute");
    rest.remove_prefix(6);
    return {};
  }
};

} // namespace

std::string go_quote_byte(char c) {
  if (c == '\'') return R"('\'')";
  if (c == '"') return R"('"')";
  // Go shows a byte above 0x7f as the code point of the same number.
  auto byte = static_cast<unsigned char>(c);
  if (byte >= 0xa0 && byte != 0xad)
    return fmt::format("'{}{}'", static_cast<char>(0xc0 | byte >> 6), static_cast<char>(0x80 | (byte & 0x3f)));
  if (byte >= 0x80) return fmt::format("'\\u{:04x}'", byte);
  return "'" + text::backslash_escape({&c, 1}, "\a\b\f\n\r\t\v\\") + "'";
}

std::string go_quote(std::string_view text) { return "\"" + text::backslash_escape(text, "\a\b\f\n\r\t\v\\\"") + "\""; }

error_or<> check_go_time(std::string_view text, bool micro) {
  time_reader read{text, micro ? "2006-01-02T15:04:05.000000Z07:00" : "2006-01-02T15:04:05Z07:00", text};
  int values[11] = {};
  for (std::size_t i = 0; i < std::size(elements); ++i) {
    auto& e = elements[i];
    const auto width = e.digits ? static_cast<std::size_t>(e.digits) : e.layout.size();
    if (read.rest.size() < width) return read.cannot(e.layout);
    auto part = read.rest.substr(0, width);
    if (e.digits == 0 ? part != e.layout : !std::all_of(part.begin(), part.end(), is_digit))
      return read.cannot(e.layout);
    std::from_chars(part.data(), part.data() + width, values[i]);
    // Go checks each element as it goes, but the day only against the month, at the end.
    const bool day = e.range == "day";
    if (e.digits && !day && (values[i] < e.low || values[i] > e.high)) return read.out_of_range(e.range);
    read.rest.remove_prefix(width);
  }
  if (auto checked = read.fraction(micro); !checked) return checked;
  if (auto checked = read.zone(); !checked) return checked;
  if (!read.rest.empty())
    return failure(fmt::format("parsing time {}: extra text: {}", go_quote(text), go_quote(read.rest)));
  if (!(std::chrono::year(values[0]) / values[2] / values[4]).ok()) return read.out_of_range("day");
  return {};
}

std::string_view go_quantity_error(std::string_view text) noexcept {
  constexpr std::string_view format =
      "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'";
  constexpr std::string_view suffix = "unable to parse quantity's suffix";
  const auto skip_one = [&](std::string_view characters) { text.remove_prefix(text.find_first_of(characters) == 0); };
  skip_one("+-");
  const auto size = text.size();
  text::take_while(text, is_digit);
  skip_one(".");
  text::take_while(text, is_digit);
  if (text.size() == size) return format;
  text.remove_prefix(std::min(text.find_first_not_of("eEinumkKMGTP"), text.size()));
  skip_one("+-");
  return text.empty() || text::all_digits(text) ? suffix : format;
}

std::string summarize_body(std::string_view bytes) {
  constexpr std::size_t most = 30;
  if (bytes.empty()) return "<empty>";
  const auto out = bytes[0] == '{' ? std::string(text::first_bytes(bytes, most)) : text::to_hex(bytes.substr(0, most));
  return bytes.size() > most ? out + " ..." : out;
}

} // namespace troupe::policies::schema
