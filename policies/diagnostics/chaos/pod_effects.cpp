#include "policies/diagnostics/chaos/pod_effects.hpp"
#include <fmt/format.h>

namespace troupe::policies::chaos {

std::string job_run_record::pod_stored(const std::string& job_uid, const std::string& pod) {
  const auto& first = pod_of_job_.try_emplace(job_uid, pod).first->second;
  if (first == pod) return {};
  return fmt::format("a Job that must run once got two pods, {} and {}", first, pod);
}

std::string job_run_record::started(std::uint64_t node, const std::string& pod) {
  ever_started_.insert(pod);
  if (started_on_[node].insert(pod).second) return {};
  return fmt::format("pod {} must run once, but was started twice on node {}", pod, node);
}

std::string job_run_record::succeeded(const std::string& pod) const {
  if (ever_started_.contains(pod)) return {};
  return fmt::format("pod {} succeeded, but never ran", pod);
}

std::string capacity_record::started(std::uint64_t node, std::int64_t allocatable_milli_cpu, const std::string& pod,
                                     pod_demand demand) {
  auto& pods = running_[node];
  pods[pod] = demand;
  std::int64_t requested = 0;
  for (const auto& [name, other] : pods) {
    requested += other.milli_cpu;
    if (name != pod && demand.host_port != 0 && other.host_port == demand.host_port)
      return fmt::format("node {} is overcommitted: pods {} and {} both use host port {}", node, name, pod,
                         demand.host_port);
  }
  if (requested <= allocatable_milli_cpu) return {};
  return fmt::format("node {} is overcommitted: with {}, its running pods request {}m of {}m CPU", node, pod, requested,
                     allocatable_milli_cpu);
}

} // namespace troupe::policies::chaos
