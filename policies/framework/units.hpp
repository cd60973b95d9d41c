#pragma once
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>
#include <string_view>

/// The parser for the durations and sizes in Troupe's own flags, settings, query parameters and files. A duration has
/// Go's syntax plus days, and a size is a Kubernetes quantity. Inputs that Kubernetes defines must stay as strict as
/// they are there, so they use `text::parse_duration` and `api::quantity` directly.
namespace troupe::units {

inline constexpr std::int64_t millisecond = 1'000'000, second = 1000 * millisecond, minute = 60 * second;
inline constexpr std::int64_t hour = 60 * minute, day = 24 * hour, mebibyte = 1 << 20;
/// A deadline that is this far away still fits into a clock with nanoseconds.
inline constexpr std::int64_t duration_max = 50'000 * day;

enum class dimension : std::uint8_t { duration, size };

/// The valid values of one input. All numbers are in nanoseconds or bytes.
struct rule {
  /// Also accepts a number without a unit, as a multiple of `unit`, which defaults to the step.
  [[nodiscard]] constexpr rule or_number(std::int64_t unit = 0) const {
    return {kind, step, least, most, unit == 0 ? step : unit, allows_zero};
  }
  /// Also accepts 0, although it is below the range.
  [[nodiscard]] constexpr rule or_zero() const { return {kind, step, least, most, number_unit, true}; }

  dimension kind;
  std::int64_t step;        ///< Values are rounded away from 0 to a multiple of this, because 0 often means "off".
  std::int64_t least, most; ///< Multiples of the step
  std::int64_t number_unit = 0;
  bool allows_zero = false;
};

[[nodiscard]] constexpr rule durations(std::int64_t step, std::int64_t least = 0, std::int64_t most = duration_max) {
  return {dimension::duration, step, least, most};
}
[[nodiscard]] constexpr rule sizes(std::int64_t step, std::int64_t least = 0, std::int64_t most = INT64_MAX) {
  return {dimension::size, step, least, most};
}
/// Durations in whole seconds, where the unit is optional.
[[nodiscard]] constexpr rule whole_seconds(std::int64_t least = 0, std::int64_t most = duration_max) {
  return durations(second, least, most).or_number();
}

/// Returns nanoseconds or bytes. The error shows the range and the valid forms; the caller adds the input's name.
[[nodiscard]] error_or<std::int64_t> parse(std::string_view input, const rule& valid);
/// Returns text such as "36h", "1500ms" or "512Mi". Stored settings have this form, so it must not change: release
/// 0.2 reads neither days nor fractions.
[[nodiscard]] std::string canonical_text(std::int64_t value, dimension kind);
/// Formats a limit for help and errors, with days where they are shorter.
[[nodiscard]] std::string limit_text(std::int64_t value, dimension kind);

} // namespace troupe::units
