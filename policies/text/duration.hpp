#pragma once
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::text {

/// Accepts the syntax of Go's time.ParseDuration, such as "-1h30m", "1.5s" or "0". The largest unit is the hour.
[[nodiscard]] std::optional<std::chrono::nanoseconds> parse_duration(std::string_view input);
/// Also accepts the unit "d" for 24 hours. Use it through `units::parse`.
[[nodiscard]] std::optional<std::chrono::nanoseconds> parse_duration_with_days(std::string_view input);
/// Formats as Go's Duration.String does, for example "1h0m0s", "1.5ms" or "0s".
[[nodiscard]] std::string format_duration(std::chrono::nanoseconds duration);
/// Formats in seconds only, for example "5400s" or "-0.5s".
[[nodiscard]] std::string format_seconds(std::chrono::nanoseconds duration);

} // namespace troupe::text
