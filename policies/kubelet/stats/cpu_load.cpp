#include "policies/kubelet/stats/cpu_load.hpp"
#include "policies/api/quantity.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <functional>

namespace troupe::policies::metrics {

namespace {

std::string cpu_limit_detail(const container_stats& container) {
  if (container.cpu_quota_us <= 0 || container.cpu_period_us <= 0) return "container " + container.name;
  const auto limit = api::quantity::from_milli(container.cpu_quota_us * 1000 / container.cpu_period_us);
  return fmt::format("container {}, limit {}", container.name, limit.text());
}

} // namespace

inspection::cpu_load cpu_load_of(const node_stats& node, const throttling_tracker& throttling) {
  constexpr std::int64_t percent_min = 25;
  constexpr std::size_t listed_max = 8;
  const auto percents = throttling.document();
  inspection::cpu_load out;
  for (const auto& pod : node.pods) {
    const auto subject = fmt::format("pods/{}/{}", pod.ns, pod.name);
    std::uint64_t milli_cores = 0;
    for (const auto& container : pod.containers) {
      if (container.cpu) milli_cores += container.cpu->nano_cores / 1'000'000;
      if (const auto percent = api::int_at(percents, {pod.uid, container.name}); percent >= percent_min)
        out.throttled.push_back({subject, cpu_limit_detail(container), percent});
    }
    if (milli_cores <= out.busiest_milli_cores) continue;
    out.busiest_pod = subject;
    out.busiest_milli_cores = milli_cores;
  }
  std::ranges::stable_sort(out.throttled, std::greater(), &inspection::throttled_container::percent);
  if (out.throttled.size() > listed_max) {
    out.omitted = out.throttled.size() - listed_max;
    out.throttled.resize(listed_max);
  }
  return out;
}

} // namespace troupe::policies::metrics
