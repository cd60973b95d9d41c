#include "policies/api/cel/time_text.hpp"
#include "policies/api/cel/text.hpp"
#include "policies/api/time.hpp"
#include "policies/text/duration.hpp"
#include <algorithm>
#include <chrono>
#include <fmt/format.h>

namespace troupe::policies::cel {

namespace {

using text::take_while;

/// Whether the text has digits where the layout has zeros, and is the same elsewhere.
bool has_layout(std::string_view text, std::string_view layout) {
  return std::equal(text.begin(), text.end(), layout.begin(), layout.end(),
                    [](char c, char wanted) { return wanted == '0' ? is_digit(c) : c == wanted; });
}

int two_digits(std::string_view text, std::size_t at) { return (text[at] - '0') * 10 + (text[at + 1] - '0'); }

/// That part of `unit` which the digits behind a point stand for.
std::int64_t fraction_of(std::string_view digits, std::int64_t unit) {
  std::int64_t part = 0;
  for (auto digit = digits.rbegin(); digit != digits.rend(); ++digit)
    part = (part + (*digit - '0') * unit) / 10;
  return part;
}

std::string fraction_text(std::int64_t nanos) {
  auto digits = fmt::format(".{:09}", nanos);
  return nanos == 0 ? "" : digits.erase(digits.find_last_not_of('0') + 1);
}

struct time_unit {
  std::string_view symbol, short_word, word;
  std::int64_t nanos;
};
constexpr std::int64_t nanos_per_hour = 3600 * nanos_per_second;
constexpr time_unit time_units[] = {{"ns", "ns", "nano", 1},
                                    {"us", "us", "micro", 1000},
                                    {"\u00B5s", "us", "micro", 1000},
                                    {"\u03BCs", "us", "micro", 1000},
                                    {"ms", "ms", "milli", 1'000'000},
                                    {"s", "s", "sec", nanos_per_second},
                                    {"m", "m", "min", 60 * nanos_per_second},
                                    {"h", "hr", "hour", nanos_per_hour},
                                    {"d", "d", "day", 24 * nanos_per_hour},
                                    {"w", "wk", "week", 168 * nanos_per_hour}};

bool is_unit_letter(char c) { return is_letter(c) || (c & 0x80) != 0; }

bool add_units(std::uint64_t& sum, std::string_view count, std::int64_t unit) {
  const auto number = count.empty() ? 0 : parse_integer<std::uint64_t>(count);
  std::uint64_t part = 0;
  return number && !__builtin_mul_overflow(*number, unit, &part) && !__builtin_add_overflow(sum, part, &sum);
}

} // namespace

std::optional<instant> parse_date(std::string_view text) {
  if (!has_layout(text, "0000-00-00")) return std::nullopt;
  const auto date =
      std::chrono::year(two_digits(text, 0) * 100 + two_digits(text, 2)) / two_digits(text, 5) / two_digits(text, 8);
  if (!date.ok()) return std::nullopt;
  return instant{std::int64_t(std::chrono::sys_days(date).time_since_epoch().count()) * 86400};
}

std::optional<instant> parse_timestamp(std::string_view text) {
  auto time = parse_date(text.substr(0, 10));
  if (!time || !has_layout(text.substr(10, 9), "T00:00:00")) return std::nullopt;
  const int hours = two_digits(text, 11), minutes = two_digits(text, 14), seconds = two_digits(text, 17);
  if (hours > 23 || minutes > 59 || seconds > 59) return std::nullopt;
  time->seconds += hours * 3600 + minutes * 60 + seconds;
  text.remove_prefix(19);
  if (text.starts_with('.') || text.starts_with(',')) {
    text.remove_prefix(1);
    const auto digits = take_while(text, is_digit);
    if (digits.empty()) return std::nullopt;
    time->nanos = fraction_of(digits, nanos_per_second);
  }
  if (text == "Z") return time;
  if (!has_layout(text, "+00:00") && !has_layout(text, "-00:00")) return std::nullopt;
  if (two_digits(text, 1) > 24 || two_digits(text, 4) > 60) return std::nullopt;
  time->seconds += std::int64_t{text[0] == '+' ? -60 : 60} * (two_digits(text, 1) * 60 + two_digits(text, 4));
  return time;
}

std::optional<instant> parse_schema_timestamp(std::string_view text) {
  if (text.empty()) return instant{};
  if (const auto time = parse_timestamp(text)) return time;
  std::string upper(text);
  std::replace(upper.begin(), upper.end(), 't', 'T');
  std::replace(upper.begin(), upper.end(), 'z', 'Z');
  const auto time = parse_timestamp(upper);
  return time ? time : parse_timestamp(upper + "Z");
}

std::string timestamp_text(instant time) {
  auto out = api::format_time(api::time_point(std::chrono::seconds(time.seconds)));
  return out.insert(out.size() - 1, fraction_text(time.nanos));
}

std::optional<std::int64_t> parse_duration(std::string_view text) {
  const auto duration = text::parse_duration(text);
  return duration ? std::optional(duration->count()) : std::nullopt;
}

std::optional<std::int64_t> parse_schema_duration(std::string_view text) {
  if (const auto nanos = parse_duration(text)) return nanos;
  // Every number with a known unit counts, whatever stands between them.
  std::uint64_t sum = 0;
  bool found = false;
  while (!text.empty()) {
    take_while(text, [](char c) { return !is_digit(c); });
    const auto count = take_while(text, is_digit);
    take_while(text, [](char c) { return c == ' ' || c == '\t' || c == '\n'; });
    const auto word = text::lower(take_while(text, is_unit_letter));
    for (const auto& unit : time_units) {
      if (word != unit.symbol && word != unit.short_word && !word.starts_with(unit.word)) continue;
      if (!add_units(sum, count, unit.nanos)) return std::nullopt;
      found = true;
      break;
    }
  }
  return found && sum <= INT64_MAX ? std::optional(std::int64_t(sum)) : std::nullopt;
}

std::string duration_text(std::int64_t nanos) { return text::format_seconds(std::chrono::nanoseconds(nanos)); }

} // namespace troupe::policies::cel
