#pragma once
#include "actors/framework/metrics/instruments.hpp"
#include <chrono>

namespace troupe::actors::metrics {

/// Records its own lifetime in a histogram.
class scoped_timer {
public:
  explicit scoped_timer(histogram& durations) : durations_(durations) {}
  scoped_timer(const scoped_timer&) = delete;
  scoped_timer& operator=(const scoped_timer&) = delete;
  ~scoped_timer() {
    durations_.observe(std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count());
  }

private:
  histogram& durations_;
  std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

} // namespace troupe::actors::metrics
