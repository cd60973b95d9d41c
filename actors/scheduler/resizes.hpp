#pragma once
#include "actors/framework/base/task.hpp"
#include "policies/scheduler/interface/pod_info.hpp"
#include <set>

namespace troupe::actors::scheduler {

struct scheduler_state;

/// Preempts pods for in-place resizes that a kubelet has deferred. It has a timer only while there are such resizes.
class deferred_resizes {
public:
  explicit deferred_resizes(scheduler_state& owner) : owner_(owner) {}
  /// Call it for each change of a bound pod.
  void observe(const policies::scheduling::pod_info& pod);

private:
  task<> run();
  /// Returns false after an error.
  task<bool> preempt(policies::scheduling::pod_ptr pod, policies::scheduling::pod_ptr victim);

  scheduler_state& owner_;
  std::set<api::object_key> pods_;
  bool running_ = false;
};

} // namespace troupe::actors::scheduler
