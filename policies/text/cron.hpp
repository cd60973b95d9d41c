#pragma once
#include "policies/controller_manager/cron_job/cron_zone.hpp"

namespace troupe::policies::controllers {

/// A cron schedule: five fields (minute, hour, day of month, month, day of week), or "@hourly" and the like, or
/// "@every 1h30m". What cron accepts and the API server refuses need not be understood.
class cron_expression {
public:
  [[nodiscard]] static std::optional<cron_expression> parse(std::string_view text);

  /// The first start after `t` on the clocks of the zone. A time that they skip is skipped; one that they show twice
  /// comes twice. Empty if there is none in five years: the 31st of February.
  [[nodiscard]] std::optional<std::chrono::sys_seconds> next(std::chrono::sys_seconds t, const cron_zone& zone) const;
  /// Of "@every"; otherwise 0.
  [[nodiscard]] std::chrono::seconds interval() const noexcept { return interval_; }

private:
  /// Permitted values as bits; `any` if the field is a star.
  struct field {
    std::uint64_t bits = 0;
    bool any = false;
    [[nodiscard]] bool has(unsigned value) const noexcept { return (bits >> value & 1) != 0; }
  };
  struct bounds;
  static std::optional<field> parse_field(std::string_view text, const bounds& range);
  static bool add_range(std::string_view text, const bounds& range, field& to);
  [[nodiscard]] bool is_day(std::chrono::sys_days day) const;
  /// How far it is to the next time on the clock that may be one; 0 if this is one.
  [[nodiscard]] std::chrono::seconds distance(std::chrono::sys_seconds on_clock) const;

  field minutes_, hours_, days_, months_, weekdays_;
  std::chrono::seconds interval_{0};
};

} // namespace troupe::policies::controllers
