#pragma once
#include "policies/framework/queueing/clock.hpp"
#include <algorithm>

namespace troupe::policies::queueing {

/// Slows down a write that succeeds, but has to be repeated again and again. A retry backoff misses such a loop,
/// because each success resets it.
class loop_backoff {
public:
  static constexpr int free_repeats = 10;
  static constexpr duration delay_min = std::chrono::milliseconds(250), delay_max = std::chrono::minutes(2);
  /// The loop has ended if the write is not needed for this long after it became due.
  static constexpr duration quiet_period = std::chrono::seconds(30);

  void repeat(instant now) {
    if (now >= expiry()) *this = {};
    if (repeats_ < free_repeats) ++repeats_;
    if (repeats_ == free_repeats) delay_ = std::clamp(2 * delay_, delay_min, delay_max);
    due_ = now + delay_;
  }

  /// The earliest time for the next repeat.
  [[nodiscard]] instant due() const noexcept { return due_; }
  [[nodiscard]] instant expiry() const noexcept { return due_ + quiet_period; }
  [[nodiscard]] bool is_looping(instant now) const noexcept { return repeats_ == free_repeats && now < expiry(); }

private:
  int repeats_ = 0;
  duration delay_{};
  instant due_ = instant::min();
};

} // namespace troupe::policies::queueing
