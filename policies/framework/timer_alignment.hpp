#pragma once
#include <chrono>

/// A wakeup costs more than the work of most timers, so timers share wakeups on whole seconds. `now` is the time since
/// the clock's epoch.
namespace troupe::policies {

/// Shortens a period to end on a whole second, or on a multiple of itself if it divides a second. Later periods then
/// keep their length. Periods that cannot stay aligned are unchanged.
[[nodiscard]] std::chrono::nanoseconds aligned_period(std::chrono::nanoseconds now, std::chrono::nanoseconds period);

} // namespace troupe::policies
