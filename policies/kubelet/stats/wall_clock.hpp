#pragma once
#include <cstdint>
#include <cstdlib>

namespace troupe::policies::metrics {

/// Follows a wall clock that somebody may set, beside a clock that nobody sets. Microseconds of each.
class wall_clock {
public:
  /// One moment by both clocks. Whether the wall clock has been set since the last one.
  bool note(std::int64_t wall_us, std::int64_t steady_us) noexcept {
    auto before = ahead_us_;
    ahead_us_ = wall_us - steady_us;
    const bool first = !known_;
    known_ = true;
    return !first && std::llabs(ahead_us_ - before) > unnoticed_us;
  }
  /// A time of the wall clock by the steady one.
  [[nodiscard]] std::int64_t steady(std::int64_t wall_us) const noexcept { return wall_us - ahead_us_; }

private:
  static constexpr std::int64_t unnoticed_us = 50'000; ///< the clocks are read one after the other
  std::int64_t ahead_us_ = 0;
  bool known_ = false;
};

} // namespace troupe::policies::metrics
