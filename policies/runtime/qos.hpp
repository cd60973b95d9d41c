#pragma once
#include "policies/runtime/interface/config.hpp"

namespace troupe::policies::oci {

using limits_by_cgroup = std::map<std::string, resources>;

/// Returns the settings of the cgroups above those of the running pods: the root gets `all_pods`, and each QoS class
/// gets the CPU shares that its pods request. Without them, the classes would share a busy CPU equally.
[[nodiscard]] limits_by_cgroup qos_limits(const limits_by_cgroup& pods, const resources& all_pods);

/// Returns the number of processes and threads for all pods together. The rest is for Troupe and the host.
[[nodiscard]] std::int64_t all_pods_pids_limit(std::int64_t pid_max, std::int64_t threads_max);
/// Limits one pod to half of the processes of all pods, so that a fork bomb leaves some for the others.
[[nodiscard]] resources with_pids_limit(resources pod, const resources& all_pods);

} // namespace troupe::policies::oci
