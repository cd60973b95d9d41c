#pragma once
#include "policies/api/time.hpp"
#include "policies/kubelet/stats/node_stats.hpp"
#include <map>

namespace troupe::policies::metrics {

/// Finds running containers in which the kernel kills processes. Their status shows nothing while process 1 survives.
class oom_kill_tracker {
public:
  using counts = std::map<std::string, std::uint64_t>; ///< By container ID
  /// A container is reported until it has had no kill for this long.
  static constexpr std::chrono::minutes quiet_period{2};

  /// The host's counter includes all cgroups, so their files need no reading while it stays the same.
  [[nodiscard]] bool needs_counts(const node_stats& node) const { return host_kills_ != node.machine.now.oom_kills; }
  /// `kills` must have been read after `node`. `steady_us` is a steady time.
  void add_counts(const node_stats& node, const counts& kills, std::int64_t steady_us);
  /// Returns a description for each affected pod, by the subject of its health problem.
  [[nodiscard]] std::map<std::string, std::string> causes(const node_stats& node, std::int64_t steady_us) const;

private:
  struct container_kills {
    std::uint64_t count = 0;
    std::optional<std::int64_t> steady_us{}; ///< When the count last rose, if that is known
    api::time_point noticed{};               ///< The same by the wall clock
  };
  std::optional<std::uint64_t> host_kills_;
  std::map<std::string, container_kills> containers_; ///< By ID
};

} // namespace troupe::policies::metrics
