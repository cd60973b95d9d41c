#include "policies/kubelet/stats/cpu_rates.hpp"

namespace troupe::policies::metrics {

namespace {
/// Averages over less say more of the moment than of the load; metrics-server asks for as much.
constexpr std::int64_t window_us = 10'000'000;
/// What has run for less than this has no rate yet: its start is not its load.
constexpr std::int64_t youngest_us = 2'000'000;
} // namespace

void cpu_rates::add(std::string_view id, std::int64_t at_us, std::uint64_t cpu_ns,
                    std::optional<std::int64_t> started_us) {
  auto found = known_.find(id);
  if (found == known_.end()) found = known_.emplace(std::string(id), std::deque<point>{}).first;
  auto& points = found->second;
  if (!points.empty() && (cpu_ns < points.back().cpu_ns || at_us < points.back().at_us)) points.clear();
  // The start of what has run for long would make an average over all its life.
  if (points.empty() && started_us && *started_us < at_us && at_us - *started_us <= 3 * window_us)
    points.push_back({*started_us, 0});
  if (!points.empty() && points.back().at_us == at_us) return;
  points.push_back({at_us, cpu_ns});
  // One point that is old enough is all that is needed before the window.
  while (points.size() > 2 && at_us - points[1].at_us >= window_us)
    points.pop_front();
}

std::optional<cpu_rates::rate> cpu_rates::of(std::string_view id) const {
  auto found = known_.find(id);
  if (found == known_.end() || found->second.size() < 2) return std::nullopt;
  auto& first = found->second.front();
  auto& last = found->second.back();
  auto passed = last.at_us - first.at_us;
  if (passed < youngest_us) return std::nullopt;
  constexpr double us_to_ns = 1000, one_core = 1e9;
  auto share = static_cast<double>(last.cpu_ns - first.cpu_ns) / (static_cast<double>(passed) * us_to_ns);
  return rate{static_cast<std::uint64_t>(share * one_core), passed};
}

void cpu_rates::forget_before(std::int64_t at_us) {
  std::erase_if(known_, [&](auto& each) { return each.second.back().at_us < at_us; });
}

} // namespace troupe::policies::metrics
