#include "policies/framework/capacity/disk_shares.hpp"
#include <algorithm>

namespace troupe::policies::capacity {

std::uint64_t default_storage_quota(std::uint64_t stored_bytes, std::uint64_t free_bytes, std::uint64_t disk_bytes) {
  constexpr std::uint64_t least_quota = std::uint64_t{2} << 30, compaction_bytes = std::uint64_t{256} << 20;
  if (disk_bytes == 0) return std::max(least_quota, stored_bytes + (free_bytes / 2));
  // By default, the kubelet evicts pods when less than 5% of the disk is free.
  const auto unusable = (disk_bytes / 20) + std::min(compaction_bytes, disk_bytes * 2 / 5);
  // History, the journal and compactions of a large store need the other half.
  const auto quota = stored_bytes + ((free_bytes - std::min(free_bytes, unusable)) / 2);
  // A small store on a disk that other files have filled is left to the store's disk reserve.
  return std::max(quota, std::min(least_quota, disk_bytes / 16));
}

std::uint64_t history_bytes_max(std::uint64_t free_bytes) { return std::max<std::uint64_t>(free_bytes / 16, 16 << 20); }

} // namespace troupe::policies::capacity
