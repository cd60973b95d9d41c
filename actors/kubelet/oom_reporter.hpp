#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/runtime/interface/client.hpp"
#include "policies/kubelet/stats/oom_kills.hpp"

namespace troupe::actors::kubelet {

/// Reports OOM kills in running containers as health problems of their pods.
class oom_reporter {
public:
  /// Call this after each measurement, one at a time. It queries the runtime only if the host has had an OOM kill.
  task<> update(runtime::client containers, health::reporter problems, const policies::metrics::node_stats& node,
                std::int64_t steady_us);

private:
  policies::metrics::oom_kill_tracker kills_;
  std::map<std::string, std::string> causes_; ///< By subject
};

} // namespace troupe::actors::kubelet
