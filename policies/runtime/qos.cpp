#include "policies/runtime/qos.hpp"
#include <algorithm>

namespace troupe::policies::oci {

limits_by_cgroup qos_limits(const limits_by_cgroup& pods, const resources& all_pods) {
  constexpr std::int64_t shares_min = 2, shares_max = 262144;
  limits_by_cgroup out;
  for (const auto& [path, limits] : pods) {
    const auto root_end = path.find('/', 1), parent_end = path.rfind('/');
    if (root_end == std::string::npos) continue;
    out[path.substr(0, root_end)] = all_pods;
    if (parent_end == root_end) continue; // Guaranteed pods are directly below the root.
    auto& shares = out[path.substr(0, parent_end)].cpu_shares;
    // The minimum stands for no request.
    const auto requested = [](std::int64_t value) { return value > shares_min ? value : 0; };
    shares = std::clamp(requested(shares) + requested(limits.cpu_shares), shares_min, shares_max);
  }
  return out;
}

std::int64_t all_pods_pids_limit(std::int64_t pid_max, std::int64_t threads_max) {
  constexpr std::int64_t reserve_min = 1000;
  const auto capacity = std::min(pid_max, threads_max);
  return std::max(capacity - std::max(capacity / 10, reserve_min), capacity / 2);
}

resources with_pids_limit(resources pod, const resources& all_pods) {
  if (pod.pids_limit <= 0) pod.pids_limit = all_pods.pids_limit / 2;
  return pod;
}

} // namespace troupe::policies::oci
