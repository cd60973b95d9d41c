#include "policies/framework/load/pod_delays.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <functional>

namespace troupe::policies::inspection {

std::uint64_t pod_delay_table::begin(container_step step, instant now) {
  if (running_.size() >= running_max) {
    ++untracked_;
    return 0;
  }
  if (step.detail.size() > detail_bytes_max)
    step.detail = std::string(text::first_bytes(step.detail, detail_bytes_max));
  running_.emplace(++last_id_, timed_step{std::move(step), now, {}});
  return last_id_;
}

void pod_delay_table::end(std::uint64_t id, instant now) {
  if (id == 0) --untracked_;
  auto entry = running_.extract(id);
  if (!entry || now - entry.mapped().begun < threshold) return;
  entry.mapped().ended = now;
  std::erase_if(ended_, [&](const timed_step& each) { return each.source == entry.mapped().source; });
  if (ended_.size() >= ended_max) ended_.pop_front();
  ended_.push_back(std::move(entry.mapped()));
}

pod_delay_report pod_delay_table::report(instant now) const {
  std::vector<pod_delay> all;
  const auto add = [&](const timed_step& step, instant until, bool running) {
    const std::chrono::nanoseconds duration = until - step.begun;
    if (duration >= threshold) all.push_back({step.source, static_cast<std::uint64_t>(duration.count()), running});
  };
  for (const auto& [id, step] : running_)
    add(step, now, true);
  for (const auto& step : ended_)
    if (now - step.ended < retention) add(step, step.ended, false);
  std::ranges::stable_sort(all, std::greater(), &pod_delay::duration_ns);
  pod_delay_report out{.omitted = untracked_};
  std::map<std::string, std::size_t> counts;
  for (auto& each : all) {
    if (std::ranges::count(out.delays, each.source, &pod_delay::source) > 0) continue;
    if (++counts[each.source.step] > reported_per_step)
      ++out.omitted;
    else
      out.delays.push_back(std::move(each));
  }
  return out;
}

} // namespace troupe::policies::inspection
