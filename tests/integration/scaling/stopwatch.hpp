#pragma once
#include "tests/integration/scaling/stages.hpp"
#include <ctime>

namespace troupe::policies::scaling {

/// Charges the CPU time since the previous lap to a stage.
class stopwatch {
public:
  costs laps;

  /// The arguments are the results of the stage, which are not needed.
  void lap(const std::string& stage, const auto&...) {
    laps[stage] += cpu_time() - last_;
    skip();
  }
  void skip() { last_ = cpu_time(); }

private:
  static std::chrono::nanoseconds cpu_time() {
    timespec now{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
  }
  std::chrono::nanoseconds last_ = cpu_time();
};

} // namespace troupe::policies::scaling
