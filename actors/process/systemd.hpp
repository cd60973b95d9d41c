#pragma once
#include "policies/text/error.hpp"
#include <caf/fwd.hpp>
#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <thread>

namespace troupe::actors::cluster {

/// Sends an sd_notify(3) message, and logs a failure. Does nothing if `socket_name` is empty.
void notify_systemd(const std::string& socket_name, std::string_view message);

/// Reads the timeout from the environment; zero disables the watchdog. The unit's WatchdogSec has priority.
[[nodiscard]] error_or<std::chrono::microseconds> watchdog_timeout();

/// Keeps systemd's watchdog armed during its own lifetime, and pings it unless the actor system hangs. It has its own
/// thread, so that a long queue of actors cannot delay a ping.
///
/// A frozen process restarts after one timeout, and a stuck actor causes a restart after about two. If no actor has run
/// for five minutes, the restart follows one timeout later. Overload, a lost quorum and blocking calls, such as those
/// to a hung disk, cause no restart. Neither does a slow start, stop or upgrade trial.
class systemd_watchdog {
public:
  struct options {
    std::chrono::microseconds timeout{};
    std::function<void(std::string_view)> send{};
    std::function<bool()> is_starting{}; ///< A start may take any time.
  };
  /// `system` must use the handover scheduler, and outlive the watchdog.
  systemd_watchdog(caf::actor_system& system, options settings);

private:
  std::jthread thread_;
};

} // namespace troupe::actors::cluster
