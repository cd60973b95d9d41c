#include "policies/framework/timer_alignment.hpp"
#include <algorithm>

namespace troupe::policies {

std::chrono::nanoseconds aligned_period(std::chrono::nanoseconds now, std::chrono::nanoseconds period) {
  constexpr std::chrono::nanoseconds second = std::chrono::seconds(1);
  const auto step = std::min(period, second);
  if (step.count() <= 0 || (std::max(period, second) % step).count() != 0) return period;
  return period - now % step;
}

std::chrono::nanoseconds timer_slack(std::chrono::nanoseconds now, std::chrono::nanoseconds due) {
  constexpr std::chrono::seconds second{1}, exact_max{20};
  if (due <= now + exact_max || due > std::chrono::nanoseconds::max() - second) return {};
  // A timer that was set during a shared wakeup is already aligned.
  const auto offset = due % second;
  return offset < std::chrono::milliseconds(5) ? std::chrono::nanoseconds() : second - offset;
}

} // namespace troupe::policies
