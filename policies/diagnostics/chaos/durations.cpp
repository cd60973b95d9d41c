#include "policies/diagnostics/chaos/scenario.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/error.hpp"
#include <charconv>
#include <fmt/format.h>

// Durations and shares as people write them.
namespace troupe::policies::chaos {

namespace {

constexpr std::int64_t day_ms = 24LL * 3'600'000;

error_or<std::uint64_t> read_duration_up_to(std::string_view text, std::int64_t longest_ms) {
  const auto ms = text::parse_milliseconds(text, {"ms", "s", "m", "h"});
  if (ms && *ms <= longest_ms) return static_cast<std::uint64_t>(*ms);
  return failure(fmt::format("\"{}\" is not a duration such as 90s or 1m30s", text));
}

} // namespace

error_or<std::uint64_t> read_duration(std::string_view text) { return read_duration_up_to(text, 7 * day_ms); }

error_or<std::uint32_t> read_share(std::string_view text) {
  std::uint32_t n = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), n);
  const bool right = error == std::errc{} && std::string_view(end, text.data() + text.size()) == "%";
  if (right && n >= 1 && n <= 100) return n;
  return failure(fmt::format("\"{}\" is not a percentage from 1% to 100%", text));
}

std::string duration_text(std::uint64_t ms) {
  if (ms == 0 || ms % 1'000 != 0) return fmt::format("{}ms", ms);
  const auto s = ms / 1'000;
  std::string out;
  for (auto [number, unit] : {std::pair(s / 3'600, 'h'), {s / 60 % 60, 'm'}, {s % 60, 's'}})
    if (number > 0) out += fmt::format("{}{}", number, unit);
  return out;
}

error_or<std::int64_t> read_signed_duration(std::string_view text) {
  const bool minus = text.starts_with("-");
  constexpr auto longest_ms = day_ms * 365 * 50; // Clocks can be wrong by decades.
  return read_duration_up_to(minus ? text.substr(1) : text, longest_ms).map([minus](std::uint64_t d) {
    return minus ? -static_cast<std::int64_t>(d) : static_cast<std::int64_t>(d);
  });
}

} // namespace troupe::policies::chaos
