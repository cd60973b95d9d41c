#include "policies/framework/stall_detector.hpp"
#include <algorithm>

namespace troupe::policies {

std::optional<std::uint64_t> stall_detector::observe(const std::vector<worker_activity>& sample, duration interval) {
  // Every node has timers that fire much more often than this.
  const auto idle_max = std::max<duration>(timeout_, std::chrono::minutes(5));
  std::optional<std::uint64_t> stalled;
  workers_.resize(sample.size());
  for (std::size_t i = 0; i < sample.size(); ++i) {
    auto& known = workers_[i];
    known = {sample[i].jobs, known.jobs == sample[i].jobs ? known.unchanged + interval : duration()};
    if (sample[i].actor != 0 && known.unchanged >= timeout_) stalled = sample[i].actor;
  }
  if (!stalled && std::ranges::all_of(workers_, [&](auto& each) { return each.unchanged >= idle_max; })) return 0;
  return stalled;
}

} // namespace troupe::policies
