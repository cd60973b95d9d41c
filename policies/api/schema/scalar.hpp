#pragma once
#include "policies/api/json.hpp"
#include "policies/api/schema/type.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::policies::schema {

/// The text of a time in the server's form: UTC with seconds, or with six fractional digits. Empty if it is none.
[[nodiscard]] std::optional<std::string> normal_time(std::string_view text, bool micro);
/// Seconds and nanoseconds since 1970 as a text of the same form.
[[nodiscard]] std::string time_from_unix(std::int64_t seconds, std::int32_t nanos, bool micro);
/// The inverse; empty if the text is no time.
struct unix_time {
  std::int64_t seconds;
  std::int32_t nanos;
};
[[nodiscard]] std::optional<unix_time> time_to_unix(std::string_view text);

/// Canonical form of a quantity; empty if the text is none.
[[nodiscard]] std::optional<std::string> normal_quantity(std::string_view text);

} // namespace troupe::policies::schema
