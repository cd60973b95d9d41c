#pragma once
#include "actors/kubelet/pod/pod_context.hpp"
#include <string>

namespace troupe::actors::kubelet {

/// Fails one pod when it exceeds its ephemeral storage or its deadline, or when the node evicts it.
class pod_eviction {
public:
  explicit pod_eviction(pod_context& context) : context_(context) {}

  void watch_disk_usage() { schedule(context_.config().usage_interval); }
  task<> measure_disk_usage();
  void evict(std::string_view reason, std::string message);
  /// Enforces `activeDeadlineSeconds`.
  void check_deadline();

private:
  void schedule(caf::timespan delay);

  pod_context& context_;
  bool scheduled_ = false;
};

} // namespace troupe::actors::kubelet
