#pragma once
#include "policies/api/json.hpp"
#include "policies/kubelet/stats/node_stats.hpp"

namespace troupe::policies::metrics {

/// Tracks how often containers reach their CPU limits. It divides by the elapsed time, because the kernel counts only
/// periods with activity, and a nearly idle container can be throttled in most of those.
class throttling_tracker {
public:
  /// `at_us` is a steady time. `ran_us` is the age of the container, or 0 if that is unknown.
  void add(const std::string& pod_uid, const container_stats& container, std::int64_t at_us, std::int64_t ran_us);
  /// Forgets all other pods. A stopped container keeps its last value, which can explain why a probe killed it.
  void retain(const std::vector<pod_stats>& pods, std::int64_t now_us);
  /// Returns the throttled percentage of recent periods, by pod UID and container name.
  [[nodiscard]] api::json::object document() const;

private:
  cpu_rates rates_;
  std::map<std::string, api::json::object> percent_;
};

} // namespace troupe::policies::metrics
