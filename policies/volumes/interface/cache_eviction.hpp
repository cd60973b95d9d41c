#pragma once
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::policies::cluster {

/// A node's cache of one PVC's backup metadata.
struct cache_usage {
  std::string name{};
  std::int64_t bytes{};
  std::chrono::seconds unused_for{};
};

/// Keeps the most recently used caches, within a tenth of the disk and 2 GiB. `spare_bytes` is the free space above
/// the eviction reserve, and can be negative.
[[nodiscard]] std::vector<std::string> caches_to_evict(std::vector<cache_usage> caches, std::int64_t disk_bytes,
                                                       std::int64_t spare_bytes);

} // namespace troupe::policies::cluster
