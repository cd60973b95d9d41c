#include "policies/kubelet/stats/start_delays.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::metrics {

namespace {

std::int64_t counter_growth(std::uint64_t before, std::uint64_t after) {
  return after > before ? static_cast<std::int64_t>(after - before) : 0;
}

std::string delay_seconds(std::int64_t us) { return fmt::format("{:.1f}s", static_cast<double>(us) / 1e6); }

/// The kernel sums the throttled time over all CPUs, so it can exceed the length of the throttled periods.
std::int64_t throttled_time_us(const container_stats& container) {
  return std::min(static_cast<std::int64_t>(container.now.throttled_ns / 1'000),
                  static_cast<std::int64_t>(container.now.throttled_periods) * container.cpu_period_us);
}

} // namespace

bool start_delays::is_news(const std::string& subject, std::int64_t delay_us) {
  constexpr std::int64_t min_delay_us = 200'000;
  auto& reported = reported_us_[subject];
  if (delay_us < min_delay_us || delay_us < reported + reported / 10) return false;
  reported = delay_us;
  return true;
}

std::vector<std::string> start_delays::add(const node_stats& node, std::int64_t at_us) {
  std::vector<std::string> out;
  const auto pod = std::ranges::find(node.pods, uid_, &pod_stats::uid);
  is_gone_ = was_seen_ && pod == node.pods.end();
  if (is_gone_) return out;
  was_seen_ = pod != node.pods.end();
  if (was_seen_)
    for (const auto& container : pod->containers) {
      if (container.cpu_quota_us <= 0 || container.cpu_period_us <= 0) continue;
      const auto subject = fmt::format("container {} of pod {}/{}", container.name, pod->ns, pod->name);
      if (const auto delay = throttled_time_us(container); is_news(subject, delay))
        out.push_back(fmt::format("{}: throttled for {} by its CPU limit of {}m", subject, delay_seconds(delay),
                                  1'000 * container.cpu_quota_us / container.cpu_period_us));
    }

  const auto elapsed = at_us - first_us_;
  const auto& now = node.machine.now;
  const auto add_pressure = [&](std::string_view resource, const pressure& before, const pressure& after) {
    const auto delay = std::min(counter_growth(before.some.total_us, after.some.total_us), elapsed);
    const auto subject = fmt::format("{} pressure on node {}", resource, node.name);
    if (before.known && 4 * delay >= elapsed && is_news(subject, delay))
      out.push_back(
          fmt::format("{}: processes waited for {} of {}", subject, delay_seconds(delay), delay_seconds(elapsed)));
  };
  // A process that waits for its own limit also counts as CPU pressure, even if the host is idle.
  const auto capacity_ns = elapsed * node.milli_cpu;
  if (counter_growth(first_.cpu_ns, now.cpu_ns) >= capacity_ns / 5 * 4) add_pressure("CPU", first_.cpu, now.cpu);
  add_pressure("memory", first_.memory, now.memory);
  add_pressure("I/O", first_.io, now.io);
  return out;
}

bool start_delays::is_over(std::int64_t at_us) const {
  constexpr std::int64_t max_start_us = 600'000'000;
  return is_gone_ || at_us - first_us_ > max_start_us;
}

} // namespace troupe::policies::metrics
