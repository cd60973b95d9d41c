#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::policies::cel {

inline constexpr std::int64_t nanos_per_second = 1'000'000'000;

/// Since 1970 in UTC. Unlike the time of the API it has nanoseconds, and years up to 9999.
struct instant {
  std::int64_t seconds = 0, nanos = 0;
};

/// RFC 3339.
[[nodiscard]] std::optional<instant> parse_timestamp(std::string_view text);
/// The format `date-time`: also in lower case, and without a zone.
[[nodiscard]] std::optional<instant> parse_schema_timestamp(std::string_view text);
/// "2006-01-02".
[[nodiscard]] std::optional<instant> parse_date(std::string_view text);
[[nodiscard]] std::string timestamp_text(instant time);

/// Nanoseconds of "1h30m" or "-1.5s", as Go reads them.
[[nodiscard]] std::optional<std::int64_t> parse_duration(std::string_view text);
/// The format `duration`: also "3 days" and "1w".
[[nodiscard]] std::optional<std::int64_t> parse_schema_duration(std::string_view text);
/// In seconds: "5400s".
[[nodiscard]] std::string duration_text(std::int64_t nanos);

} // namespace troupe::policies::cel
