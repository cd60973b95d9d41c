#pragma once
#include "policies/api/object.hpp"
#include "policies/api/time.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/admission.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/kubelet/stats/node_stats.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <map>
#include <optional>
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

// What a node does when it runs out of memory, disk or processes (the kubelet's eviction manager).

/// What runs out; those of pods that are evicted for it come first.
enum class signal : std::uint8_t { memory, disk, inodes, processes };

struct eviction_threshold {
  signal what = signal::memory;
  std::string text;        ///< "100Mi" or "5%"
  std::int64_t amount = 0; ///< less than that is too little; for a share: millionths
  bool share = false;
  [[nodiscard]] std::int64_t of(std::int64_t capacity) const noexcept {
    return share ? capacity / 1'000'000 * amount + capacity % 1'000'000 * amount / 1'000'000 : amount;
  }
};
/// "memory.available<100Mi,nodefs.available<5%,nodefs.inodesFree<5%,pid.available<100"; "none" has none.
[[nodiscard]] error_or<std::vector<eviction_threshold>> parse_thresholds(std::string_view text);

struct shortage {
  signal what = signal::memory;
  std::string threshold, available; ///< for the user
  /// Kubernetes' words for the event EvictionThresholdMet, and the figures that it leaves out.
  [[nodiscard]] std::string text() const;
};
/// What the machine has too little of now, in the order in which it is dealt with.
[[nodiscard]] std::vector<shortage> shortages(const std::vector<eviction_threshold>& thresholds,
                                              const metrics::machine_usage& machine);

/// Conditions of the node; each stays for a while after its cause has gone, so that pods do not come and go.
class node_pressure {
public:
  void see(const std::vector<shortage>& now_short, api::time_point now);
  [[nodiscard]] bool memory() const { return seen_.contains("MemoryPressure"); }
  [[nodiscard]] bool disk() const { return seen_.contains("DiskPressure"); }
  [[nodiscard]] bool processes() const { return seen_.contains("PIDPressure"); }
  /// What has caused the conditions that were not there before.
  [[nodiscard]] std::vector<shortage> begun_since(const node_pressure& before) const;
  /// Why the node takes no such pod now.
  [[nodiscard]] std::optional<refusal> refuse(corev1::pod pod) const;
  friend bool operator==(const node_pressure& a, const node_pressure& b) {
    return a.memory() == b.memory() && a.disk() == b.disk() && a.processes() == b.processes();
  }

private:
  struct sighting {
    api::time_point at;
    shortage cause;
  };
  std::map<std::string_view, sighting> seen_; ///< by condition: when there was too little the last time
};

/// Static pods and those of the highest priorities: they are neither evicted nor refused.
[[nodiscard]] bool is_critical(corev1::pod pod);

/// What a pod uses of that which is short.
struct pod_use {
  api::object_ptr pod;
  std::map<std::string, std::int64_t, std::less<>> containers; ///< bytes by name; processes count as one each
  std::int64_t others = 0;                                     ///< of the pod, but of no container
};
struct victim {
  api::object_ptr pod;
  std::string message;
};
/// The pod that has to go: first those that use more than they requested, then by priority, then by use.
[[nodiscard]] std::optional<victim> choose_victim(const shortage& s, std::vector<pod_use> pods);

} // namespace troupe::policies::node
