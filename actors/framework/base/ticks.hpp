#pragma once
#include <caf/fwd.hpp>
#include <caf/timespan.hpp>

namespace troupe::actors {

/// Returns the delay for the next round of periodic work. It is `period`, shortened to end on a whole second of the
/// clock, so that an idle process wakes once for all such work. A simulated clock does not shorten it.
[[nodiscard]] caf::timespan tick_delay(caf::actor_clock& clock, caf::timespan period);

} // namespace troupe::actors
