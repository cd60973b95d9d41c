#pragma once
#include "actors/kubelet/pod/pod_context.hpp"
#include <string>

namespace troupe::actors::kubelet {

/// Fails one pod when it exceeds its ephemeral storage or its deadline, or when the node evicts it.
class pod_eviction {
public:
  explicit pod_eviction(pod_context& context) : context_(context) {}

  void watch_disk_usage() { schedule(context_.config().usage_interval); }
  void evict(std::string_view reason, std::string message);
  /// Enforces `activeDeadlineSeconds`.
  void check_deadline();

private:
  void schedule(caf::timespan delay);
  task<> measure_disk_usage();

  pod_context& context_;
  actor_timer timer_{context_.self->core(), "measure_disk_usage", [this] { start_task(measure_disk_usage()); }};
};

} // namespace troupe::actors::kubelet
