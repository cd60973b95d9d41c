#pragma once
#include <caf/fwd.hpp>
#include <caf/timespan.hpp>
#include <vector>

namespace troupe::actors {

/// Returns the delay for the next round of periodic work. It is `period`, shortened to end on a whole second of the
/// clock, so that an idle process wakes once for all such work. A simulated clock does not shorten it.
[[nodiscard]] caf::timespan tick_delay(caf::actor_clock& clock, caf::timespan period);

/// Schedules the receivers of this thread's messages together at the end of its scope, which must not block. A worker
/// that was woken for each message would go back to sleep before the next one.
class wakeup_batch {
public:
  explicit wakeup_batch(caf::actor_system& system);
  ~wakeup_batch();
  wakeup_batch(const wakeup_batch&) = delete;
  wakeup_batch& operator=(const wakeup_batch&) = delete;

private:
  friend class handover_scheduler;
  caf::actor_system& system_;
  wakeup_batch* outer_;
  std::vector<caf::resumable*> jobs_;
};

} // namespace troupe::actors
