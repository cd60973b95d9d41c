#include "policies/framework/timer_alignment.hpp"
#include <algorithm>

namespace troupe::policies {

std::chrono::nanoseconds aligned_period(std::chrono::nanoseconds now, std::chrono::nanoseconds period) {
  constexpr std::chrono::nanoseconds second = std::chrono::seconds(1);
  const auto step = std::min(period, second);
  if (step.count() <= 0 || (std::max(period, second) % step).count() != 0) return period;
  return period - now % step;
}

} // namespace troupe::policies
