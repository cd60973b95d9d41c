#include "policies/framework/capacity/controller_pause.hpp"
#include <algorithm>

namespace troupe::policies::capacity {

void controller_pause::observe(pressure level, std::int64_t weight, instant now) {
  constexpr unsigned doublings_max = 7;
  constexpr std::chrono::seconds shortest{5}, probation{120};
  level_ = level;
  peak_weight_ = paused_ ? std::max(peak_weight_, weight) : weight;
  if (level == pressure::critical) {
    if (paused_) return;
    paused_ = true;
    ++pauses_;
    since_ = now;
  } else if (paused_) {
    const bool shrunk = level == pressure::none && weight < peak_weight_ - (peak_weight_ / 4);
    if (!shrunk && now - since_ < shortest * (1U << std::min(pauses_, doublings_max))) return;
    paused_ = false;
    since_ = now;
  } else if (now - since_ >= probation) {
    pauses_ = 0;
  }
}

unsigned controller_pause::state_to_save() const {
  // A kill despite a recent pause shows that the data does not fit, so the administrator needs time to delete some.
  if (pauses_ > 0) return pauses_ + 3;
  return level_ > pressure::none ? 1 : 0;
}

} // namespace troupe::policies::capacity
