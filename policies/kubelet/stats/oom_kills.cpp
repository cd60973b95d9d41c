#include "policies/kubelet/stats/oom_kills.hpp"
#include "policies/api/quantity.hpp"
#include <fmt/format.h>

namespace troupe::policies::metrics {

namespace {

constexpr auto oom_quiet_us = api::duration(oom_kill_tracker::quiet_period).count();

std::string oom_kill_text(const container_stats& container, std::uint64_t count, api::time_point noticed) {
  const auto limit = api::quantity::from_units(container.memory_limit, api::quantity::format::binary_si);
  return fmt::format("the kernel has OOM-killed {} {} in container {}, which keeps running with {} (last seen at {})",
                     count, count == 1 ? "process" : "processes", container.name,
                     container.memory_limit > 0 ? "a memory limit of " + limit.text() : "no memory limit",
                     api::format_time(noticed));
}

} // namespace

void oom_kill_tracker::add_counts(const node_stats& node, const counts& kills, std::int64_t steady_us) {
  std::map<std::string, container_kills> current;
  for (const auto& pod : node.pods)
    for (const auto& container : pod.containers) {
      const auto found = kills.find(container.id);
      if (found == kills.end()) continue;
      const auto known = containers_.find(container.id);
      auto& entry = current[container.id] = known == containers_.end() ? container_kills() : known->second;
      // At the first reading, the kills of an old container may have happened at any time.
      const bool is_dated = host_kills_ || node.sampled_us - container.started_us < oom_quiet_us;
      if (is_dated && found->second > entry.count) {
        entry.steady_us = steady_us;
        entry.noticed = api::time_point(api::duration(node.sampled_us));
      }
      entry.count = found->second;
    }
  containers_ = std::move(current);
  host_kills_ = node.machine.now.oom_kills;
}

std::map<std::string, std::string> oom_kill_tracker::causes(const node_stats& node, std::int64_t steady_us) const {
  std::map<std::string, std::string> out;
  for (const auto& pod : node.pods)
    for (const auto& container : pod.containers) {
      const auto found = containers_.find(container.id);
      if (found == containers_.end()) continue;
      const auto& kills = found->second;
      if (!kills.steady_us || steady_us - *kills.steady_us >= oom_quiet_us) continue;
      auto& cause = out[fmt::format("pods/{}/{}", pod.ns, pod.name)];
      cause += (cause.empty() ? "" : "; ") + oom_kill_text(container, kills.count, kills.noticed);
    }
  return out;
}

} // namespace troupe::policies::metrics
