#include "actors/kubelet/oom_reporter.hpp"
#include "policies/framework/health/problems/processes_oom_killed.hpp"
#include <utility>

namespace troupe::actors::kubelet {

task<> oom_reporter::update(runtime::client containers, health::reporter problems,
                            const policies::metrics::node_stats& node, std::int64_t steady_us) {
  if (kills_.needs_counts(node)) {
    const auto used = co_await containers.stats(runtime::detail::all);
    policies::metrics::oom_kill_tracker::counts counts;
    for (const auto& each : *used)
      counts[each.id] = each.now.oom_kills;
    kills_.add_counts(node, counts, steady_us);
  }
  auto before = std::exchange(causes_, kills_.causes(node, steady_us));
  for (const auto& [subject, cause] : causes_)
    if (before[subject] != cause) problems.raise(health::processes_oom_killed, subject, cause);
  for (const auto& [subject, cause] : before)
    if (!causes_.contains(subject)) problems.clear(health::processes_oom_killed, subject);
}

} // namespace troupe::actors::kubelet
