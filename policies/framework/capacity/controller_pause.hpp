#pragma once
#include "policies/framework/capacity/pressure.hpp"
#include <chrono>

namespace troupe::policies::capacity {

/// Decides when a host that is short of memory runs its controllers. Stopping them frees memory that they need again
/// when they resume, so each pause lasts twice as long as the previous one, unless objects are deleted.
class controller_pause {
public:
  using instant = std::chrono::steady_clock::time_point;

  /// `saved` is the last `state_to_save` of a process that was killed, or 0. After a kill, the host starts paused.
  controller_pause(unsigned saved, instant now) : pauses_(saved), paused_(saved > 0), since_(now) {}

  /// `weight` is the `memory_weight` of all objects.
  void observe(pressure level, std::int64_t weight, instant now);
  [[nodiscard]] bool paused() const { return paused_; }
  /// Is 0 unless a kill of the process would probably be due to a lack of memory.
  [[nodiscard]] unsigned state_to_save() const;

private:
  unsigned pauses_;
  bool paused_;
  instant since_;
  pressure level_ = pressure::none;
  std::int64_t peak_weight_ = 0;
};

} // namespace troupe::policies::capacity
