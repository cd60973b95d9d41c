#pragma once
#include "policies/text/error.hpp"
#include <absl/time/time.h>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::text {

/// Returns how far the zone's clocks are ahead of UTC at `time`.
[[nodiscard]] std::chrono::seconds utc_offset(absl::TimeZone zone, std::chrono::sys_seconds time);

/// A cron schedule: five fields (minute, hour, day of month, month, day of week), a descriptor such as "@hourly", or
/// an interval such as "@every 1h30m".
class cron_expression {
public:
  /// The errors are those that Kubernetes returns for an invalid schedule.
  [[nodiscard]] static error_or<cron_expression> parse(std::string_view input);

  /// Returns the first start after `time`. A local time that the zone skips has no start, and one that it repeats has
  /// two. The result is empty if there is no start within five years, as for February 31.
  [[nodiscard]] std::optional<std::chrono::sys_seconds> next(std::chrono::sys_seconds time, absl::TimeZone zone) const;
  /// At least one second for "@every", otherwise 0.
  [[nodiscard]] std::chrono::seconds interval() const noexcept { return interval_; }

  struct field {
    std::uint64_t bits = 0; ///< One bit for each value that matches.
    bool wildcard = false;
    [[nodiscard]] bool has(unsigned value) const noexcept { return (bits >> value & 1) != 0; }
  };

private:
  [[nodiscard]] bool matches_day(std::chrono::sys_days day) const;
  /// Returns the distance to the next local time that may match, or 0 if this one matches.
  [[nodiscard]] std::chrono::seconds distance(std::chrono::sys_seconds local) const;

  field minutes_, hours_, days_, months_, weekdays_;
  std::chrono::seconds interval_{0};
};

} // namespace troupe::text
