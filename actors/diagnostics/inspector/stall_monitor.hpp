#pragma once
#include <caf/fwd.hpp>
#include <memory>
#include <thread>

namespace troupe::actors::inspector {

class flight_recorder;

/// Reports stalled and paused actors as health problems, and saves the flight recorder after a stall or a crash. It has
/// its own thread, so it works when all scheduler threads are stuck. It cannot share the thread of `systemd_watchdog`,
/// whose pings must not wait for a lock or a stack.
class stall_monitor {
public:
  /// `system` must use the handover scheduler, and outlive the monitor. Tests shorten all limits with `speedup`.
  stall_monitor(caf::actor_system& system, const std::shared_ptr<flight_recorder>& recorder, int speedup = 1);

private:
  std::jthread thread_;
  std::shared_ptr<void> crash_subscription_;
};

} // namespace troupe::actors::inspector
