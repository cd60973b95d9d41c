#include "policies/text/duration.hpp"
#include "policies/text/strings.hpp"
#include <cstdint>
#include <fmt/format.h>

// Abseil's syntax differs from Go's: it accepts "inf", rejects "µs", and formats an hour as "1h".
namespace troupe::text {

namespace {

constexpr std::uint64_t microsecond = 1000, millisecond = 1000 * microsecond, second = 1000 * millisecond;
constexpr std::uint64_t minute = 60 * second, hour = 60 * minute;

/// Returns 0 for an unknown unit.
std::uint64_t unit_in_nanoseconds(std::string_view name) {
  constexpr std::pair<std::string_view, std::uint64_t> units[] = {{"ns", 1},
                                                                  {"us", microsecond},
                                                                  {"\u00B5s", microsecond},
                                                                  {"\u03BCs", microsecond},
                                                                  {"ms", millisecond},
                                                                  {"s", second},
                                                                  {"m", minute},
                                                                  {"h", hour},
                                                                  {"d", 24 * hour}};
  for (const auto& [symbol, size] : units)
    if (symbol == name) return size;
  return 0;
}

/// Multiplies `unit` by the decimal fraction 0.`digits`, and rounds down.
std::uint64_t fraction_of(std::uint64_t unit, std::string_view digits) {
  std::uint64_t part = 0;
  for (auto digit = digits.rbegin(); digit != digits.rend(); ++digit)
    part = (part + static_cast<std::uint64_t>(*digit - '0') * unit) / 10;
  return part;
}

/// Formats `value / unit` without trailing zeros. The unit is a power of ten.
std::string in_units(std::uint64_t value, std::uint64_t unit) {
  if (value % unit == 0) return fmt::to_string(value / unit);
  auto out = fmt::format("{}.{}", value / unit, fmt::to_string(unit + value % unit).substr(1));
  return out.erase(out.find_last_not_of('0') + 1);
}

} // namespace

std::optional<std::chrono::nanoseconds> parse_duration(std::string_view input) {
  if (input.find('d') != std::string_view::npos) return std::nullopt;
  return parse_duration_with_days(input);
}

std::optional<std::chrono::nanoseconds> parse_duration_with_days(std::string_view input) {
  const bool negative = input.starts_with('-');
  if (negative || input.starts_with('+')) input.remove_prefix(1);
  if (input == "0") return std::chrono::nanoseconds(0);
  std::uint64_t sum = 0;
  do {
    const auto whole = take_while(input, is_digit);
    if (input.starts_with('.')) input.remove_prefix(1);
    const auto fraction = take_while(input, is_digit);
    const auto unit = unit_in_nanoseconds(take_while(input, [](char c) { return c != '.' && !is_digit(c); }));
    const auto count = parse_integer<std::uint64_t>(whole.empty() && !fraction.empty() ? "0" : whole);
    std::uint64_t part = 0;
    if (unit == 0 || !count || __builtin_mul_overflow(*count, unit, &part) || __builtin_add_overflow(sum, part, &sum) ||
        __builtin_add_overflow(sum, fraction_of(unit, fraction), &sum))
      return std::nullopt;
  } while (!input.empty());
  if (sum > std::uint64_t{INT64_MAX} + negative) return std::nullopt;
  return std::chrono::nanoseconds(static_cast<std::int64_t>(negative ? 0 - sum : sum));
}

std::string format_duration(std::chrono::nanoseconds duration) {
  const auto bits = static_cast<std::uint64_t>(duration.count());
  const auto size = duration.count() < 0 ? 0 - bits : bits;
  std::string out = duration.count() < 0 ? "-" : "";
  if (size == 0) return "0s";
  if (size < microsecond) return out + in_units(size, 1) + "ns";
  if (size < millisecond) return out + in_units(size, microsecond) + "µs";
  if (size < second) return out + in_units(size, millisecond) + "ms";
  if (size >= hour) out += fmt::format("{}h", size / hour);
  if (size >= minute) out += fmt::format("{}m", size % hour / minute);
  return out + in_units(size % minute, second) + "s";
}

std::string format_seconds(std::chrono::nanoseconds duration) {
  const auto bits = static_cast<std::uint64_t>(duration.count());
  return (duration.count() < 0 ? "-" + in_units(0 - bits, second) : in_units(bits, second)) + "s";
}

} // namespace troupe::text
