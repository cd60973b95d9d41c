#include "policies/kubelet/stats/throttling.hpp"
#include <algorithm>

namespace troupe::policies::metrics {

void throttling_tracker::add(const std::string& pod_uid, const container_stats& container, std::int64_t at_us,
                             std::int64_t ran_us) {
  constexpr std::int64_t default_period_us = 100'000;
  constexpr std::int64_t shortest_us = 4'000'000; // The runtime's own setup of a container is throttled too.
  constexpr std::uint64_t one_percent = 10'000'000;
  if (container.now.periods == 0) return;
  const auto period_us = container.cpu_period_us > 0 ? container.cpu_period_us : default_period_us;
  rates_.add(container.id, at_us, container.now.throttled_periods * static_cast<std::uint64_t>(period_us) * 1000,
             ran_us > 0 ? std::optional(at_us - ran_us) : std::nullopt);
  if (const auto rate = rates_.of(container.id); rate && rate->window_us >= shortest_us)
    percent_[pod_uid][container.name] =
        static_cast<std::int64_t>(std::min<std::uint64_t>(rate->nano_cores / one_percent, 100));
}

void throttling_tracker::retain(const std::vector<pod_stats>& pods, std::int64_t now_us) {
  constexpr std::int64_t kept_us = 120'000'000;
  rates_.forget_before(now_us - kept_us);
  std::erase_if(percent_, [&](const auto& each) { return std::ranges::count(pods, each.first, &pod_stats::uid) == 0; });
}

api::json::object throttling_tracker::document() const {
  api::json::object out;
  for (const auto& [uid, containers] : percent_)
    out[uid] = containers;
  return out;
}

} // namespace troupe::policies::metrics
