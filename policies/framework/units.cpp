#include "policies/framework/units.hpp"
#include "policies/api/quantity.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <fmt/format.h>
#include <optional>

namespace troupe::units {

namespace {

/// Accepts the notations of CLI11's numeric flags, such as 0.5, 1e3 and 0x400.
std::optional<std::int64_t> parse_bare_number(const std::string& input, std::int64_t unit) {
  char* end = nullptr;
  const auto value = std::strtold(input.c_str(), &end) * static_cast<long double>(unit);
  if (end != input.c_str() + input.size() || std::isnan(value) || std::abs(value) > static_cast<long double>(INT64_MAX))
    return std::nullopt;
  return std::llround(value != 0 && std::abs(value) < 1 ? std::copysign(1.0L, value) : value);
}

std::optional<std::int64_t> parse_unbounded(std::string_view input, const rule& valid) {
  if (std::ranges::none_of(input, text::is_digit)) return std::nullopt;
  if (valid.number_unit != 0)
    if (const auto number = parse_bare_number(std::string(input), valid.number_unit)) return number;
  if (valid.kind == dimension::duration) {
    const auto duration = text::parse_duration_with_days(input);
    if (!duration) return std::nullopt;
    return duration->count();
  }
  // A bare number gets here only if it overflows. "100m" is a tenth of a byte, and rounding would hide that mistake.
  if (valid.number_unit != 0 && (text::is_digit(input.back()) || input.ends_with('m'))) return std::nullopt;
  const auto size = api::quantity::parse(input);
  if (!size || size->value() == INT64_MAX) return std::nullopt; // A quantity is capped when it overflows.
  return size->value();
}

} // namespace

error_or<std::int64_t> parse(std::string_view input, const rule& valid) {
  const auto value = parse_unbounded(input, valid);
  if (value && *value >= std::min<std::int64_t>(valid.least, 0) && *value <= valid.most) {
    const auto rest = *value % valid.step;
    const auto rounded = rest == 0 ? *value : *value - rest + (rest > 0 ? valid.step : -valid.step);
    if (rounded >= valid.least || (rounded == 0 && valid.allows_zero)) return rounded;
  }
  const bool is_size = valid.kind == dimension::size;
  return failure(
      error_code::invalid_argument,
      fmt::format("\"{}\" is not a {} from {} to {}{}; use the units {}", input, is_size ? "size" : "duration",
                  limit_text(valid.least, valid.kind), limit_text(valid.most, valid.kind),
                  valid.allows_zero ? ", or 0" : "",
                  is_size ? "Ki, Mi, Gi, k, M or G, as in 512Mi or 1.5G" : "ms, s, m, h or d, as in 1.5s or 1h30m"));
}

std::string canonical_text(std::int64_t value, dimension kind) {
  if (value == 0) return "0";
  if (kind == dimension::size) return api::quantity::from_units(value, api::quantity::format::binary_si).text();
  if (value % second != 0 && value % millisecond == 0) return fmt::format("{}ms", value / millisecond);
  auto out = text::format_duration(std::chrono::nanoseconds(value));
  for (const auto* zero_unit : {"m0s", "h0m"})
    if (out.ends_with(zero_unit)) out.resize(out.size() - 2);
  return out;
}

std::string limit_text(std::int64_t value, dimension kind) {
  if (kind == dimension::size && value == INT64_MAX) return "under 8Ei";
  if (kind == dimension::duration && value != 0 && value % day == 0) return fmt::format("{}d", value / day);
  return canonical_text(value, kind);
}

} // namespace troupe::units
