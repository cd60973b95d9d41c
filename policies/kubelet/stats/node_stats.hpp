#pragma once
#include "policies/kubelet/stats/cpu_rates.hpp"
#include "policies/runtime/interface/usage.hpp"
#include <optional>
#include <string>
#include <vector>

namespace troupe::policies::metrics {

struct container_stats {
  std::string name, id, image;
  std::int64_t started_us = 0;
  std::int64_t memory_limit = 0; ///< bytes; 0: none
  std::int64_t cpu_quota_us = 0, cpu_period_us = 0, cpu_shares = 0;
  usage now;
  std::optional<cpu_rates::rate> cpu; ///< none yet for one that has just started
  std::string cgroup = {};
};

/// The volume of a claim: how full its file system is.
struct volume_stats {
  std::string name, claim; ///< in the pod, and of the claim
  file_system disk;
};

struct pod_stats {
  std::string name, ns, uid, id;
  std::int64_t started_us = 0;
  std::vector<container_stats> containers; ///< those that run
  std::optional<usage> whole;              ///< of the pod's own group, if it was asked for
  std::optional<cpu_rates::rate> cpu;
  std::vector<interface_usage> interfaces; ///< none with the node's network
  std::optional<std::vector<std::string>> listeners = {};
  std::vector<volume_stats> volumes; ///< of claims, if they were asked for
  std::string cgroup = {};
};

/// Everything that one node measured at one time.
struct node_stats {
  std::string name;
  std::int64_t sampled_us = 0;
  std::int64_t milli_cpu = 0;
  machine_usage machine;
  std::optional<cpu_rates::rate> cpu;
  std::optional<file_system> images; ///< where images and containers are
  std::vector<pod_stats> pods;
};

} // namespace troupe::policies::metrics
