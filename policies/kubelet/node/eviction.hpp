#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// Eviction of pods that take more of the node's disk than they said (kubelet's local storage eviction).
namespace troupe::policies::node {

inline constexpr std::string_view evicted_reason = "Evicted";
/// Of a pod that was active for longer than its `activeDeadlineSeconds`.
inline constexpr std::string_view deadline_reason = "DeadlineExceeded";
/// Seconds that containers of an evicted pod get to end.
inline constexpr std::int64_t eviction_grace_seconds = 1;
/// The same for a pod that failed for any reason: others get their own time.
[[nodiscard]] std::int64_t last_grace_seconds(corev1::pod pod, std::string_view reason);

/// What a pod may take of the node's disk, and where that lies.
struct disk_limit {
  std::string exceeded; ///< why the pod is evicted once it takes more
  std::int64_t bytes_max = 0;
  std::vector<std::string> directories;
  std::vector<std::uint32_t> processes; ///< what their containers write besides volumes counts, too
  bool counts_inodes = false;           ///< Measures inodes instead of bytes.
};
[[nodiscard]] bool has_disk_limits(corev1::pod pod);
/// In the order of Kubernetes: its volumes, the pod as a whole, its containers. A tmpfs has its size
/// from the kernel.
[[nodiscard]] std::vector<disk_limit> disk_limits(corev1::pod pod, const pod_record& record,
                                                  const std::vector<volume_place>& places,
                                                  const std::string& pod_directory, const std::string& log_directory);

} // namespace troupe::policies::node
