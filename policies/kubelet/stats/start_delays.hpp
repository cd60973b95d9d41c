#pragma once
#include "policies/kubelet/stats/node_stats.hpp"

namespace troupe::policies::metrics {

/// Finds the CPU throttling and the pressure on the host that were measured while one pod started.
class start_delays {
public:
  /// `machine` was measured at the start. `at_us` is a steady time.
  start_delays(std::string pod_uid, usage machine, std::int64_t at_us)
      : uid_(std::move(pod_uid)), first_(std::move(machine)), first_us_(at_us) {}

  /// Returns a line "SUBJECT: TEXT" for each delay that is new or has grown notably.
  [[nodiscard]] std::vector<std::string> add(const node_stats& node, std::int64_t at_us);
  /// Whether the pod has stopped, or has taken so long that further samples are not worth their cost.
  [[nodiscard]] bool is_over(std::int64_t at_us) const;

private:
  [[nodiscard]] bool is_news(const std::string& subject, std::int64_t delay_us);

  std::string uid_;
  usage first_;
  std::int64_t first_us_;
  bool was_seen_ = false, is_gone_ = false;
  std::map<std::string, std::int64_t> reported_us_;
};

} // namespace troupe::policies::metrics
