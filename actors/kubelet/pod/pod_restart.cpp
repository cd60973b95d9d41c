#include "actors/kubelet/pod/pod.hpp"
#include "policies/kubelet/pod/restart_all.hpp"
#include <algorithm>

namespace troupe::actors::kubelet {

namespace node = policies::node;

/// Ends all containers at once, without their hooks, and lets the pod begin anew when none is left.
void pod_state::restart_all(const std::vector<std::string>& running) {
  record.restarting_all = true;
  for (auto& container : running) {
    record_of(container).replacing = true;
    stop_container(container, 0, "killing");
  }
  // What is being started ends once it runs.
  bool busy = std::any_of(record.containers.begin(), record.containers.end(), [](auto& c) { return c.second.busy; });
  if (!running.empty() || busy) return report();
  node::begin_anew(*pod, record);
  record.restarted_all = steady_now();
  sync();
}

} // namespace troupe::actors::kubelet
