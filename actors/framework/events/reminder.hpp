#pragma once
#include <caf/timespan.hpp>

namespace troupe::actors::events {

/// Events expire after an hour, so an actor must repeat a warning while its cause remains.
class reminder {
public:
  /// Adds the time since the last call. Returns true once every 30 minutes.
  [[nodiscard]] bool is_due_after(caf::timespan elapsed) {
    waited_ += elapsed;
    if (waited_ < std::chrono::minutes(30)) return false;
    waited_ = {};
    return true;
  }

private:
  caf::timespan waited_{0};
};

} // namespace troupe::actors::events
