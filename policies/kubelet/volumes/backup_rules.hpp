#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include "policies/runtime/interface/usage.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <string>
#include <vector>

/// How a node pauses a pod while it copies the pod's volumes, and when the copy or restic must stop.
namespace troupe::policies::node {

struct pod_backup_rules {
  std::vector<std::string> pre_hook{}, post_hook{}; ///< Empty if there is none
  std::string container{};
  std::chrono::milliseconds hook_timeout{30'000};
  std::chrono::milliseconds freeze_timeout{10'000}; ///< 0 means that the pod is not frozen.
};

/// Reads the pod's annotations.
[[nodiscard]] error_or<pod_backup_rules> backup_rules_of(corev1::pod pod);
/// Returns why a backup does not do what the pod's annotations ask for, or an empty string.
[[nodiscard]] std::string backup_caveat(const api::object& pod, bool is_running);

/// Returns the control file that freezes a whole pod, given /proc/PID/cgroup of one of its processes. The result is
/// empty if the process is not in a cgroup of that pod.
[[nodiscard]] std::string freezer_file(std::string_view process_cgroups, std::string_view pod_uid);

/// Returns the bytes that must stay free on the file system that eviction watches: the highest threshold plus a margin.
[[nodiscard]] std::uint64_t eviction_reserve_bytes(const std::vector<eviction_threshold>& thresholds,
                                                   const metrics::file_system& disk);
/// The same for inodes.
[[nodiscard]] std::uint64_t eviction_reserve_inodes(const std::vector<eviction_threshold>& thresholds,
                                                    const metrics::file_system& disk);

/// Fails if that file system would be within the margin of a byte or inode threshold after `bytes` more are written.
[[nodiscard]] error_or<> check_eviction_reserve(const std::vector<eviction_threshold>& thresholds,
                                                const metrics::file_system& disk, std::uint64_t bytes);

} // namespace troupe::policies::node
