#pragma once
#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

namespace troupe::policies::controllers {

/// The day and time at which clocks change each year.
struct yearly_change {
  enum class day_kind : std::uint8_t {
    weekday,         ///< "M3.5.0": the last Sunday of March
    without_leap,    ///< "J60": always the first of March
    with_leap,       ///< "59": counted from 0
  };
  day_kind kind = day_kind::weekday;
  int month = 1, week = 1, day = 0;
  std::chrono::seconds time = std::chrono::hours(2); ///< on the clock as it is before; may lie on another day

  [[nodiscard]] std::chrono::seconds since_epoch(std::chrono::year y) const;
};

/// How a time zone goes on for ever, in the notation of POSIX' variable TZ (RFC 8536 3.3):
/// "CET-1CEST,M3.5.0,M10.5.0/3".
struct cron_zone_rule {
  std::chrono::seconds standard{0}, summer{0}; ///< east of Greenwich
  std::optional<yearly_change> begins, ends;   ///< of summer time; neither without it

  [[nodiscard]] static std::optional<cron_zone_rule> parse(std::string_view text);
  [[nodiscard]] std::chrono::seconds offset_at(std::chrono::sys_seconds t) const;
};

} // namespace troupe::policies::controllers
