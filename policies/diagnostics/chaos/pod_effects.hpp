#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>

/// Checks of what pods do on their nodes. A function that returns a string describes a violation, or returns "".
namespace troupe::policies::chaos {

/// A Job with one completion and no retries gets one pod, whose container starts once.
class job_run_record {
public:
  [[nodiscard]] std::string pod_stored(const std::string& job_uid, const std::string& pod);
  [[nodiscard]] std::string started(std::uint64_t node, const std::string& pod);
  [[nodiscard]] std::string succeeded(const std::string& pod) const;
  /// The node's runtime has lost its containers, so the kubelet may start them again.
  void lost(std::uint64_t node) { started_on_.erase(node); }

private:
  std::map<std::string, std::string> pod_of_job_;
  std::map<std::uint64_t, std::set<std::string>> started_on_;
  std::set<std::string> ever_started_;
};

struct pod_demand {
  std::int64_t milli_cpu = 0;
  std::uint16_t host_port = 0; ///< 0 if the pod has none
};

/// The single-container pods that run on a node fit its CPUs, and do not share a host port.
class capacity_record {
public:
  [[nodiscard]] std::string started(std::uint64_t node, std::int64_t allocatable_milli_cpu, const std::string& pod,
                                    pod_demand demand);
  void ended(std::uint64_t node, const std::string& pod) { running_[node].erase(pod); }
  void lost(std::uint64_t node) { running_.erase(node); }

private:
  std::map<std::uint64_t, std::map<std::string, pod_demand>> running_;
};

} // namespace troupe::policies::chaos
