#pragma once
#include <cstdint>

/// Divides the store's disk, so that API clients cannot fill it and get the node's pods evicted.
namespace troupe::policies::capacity {

/// The storage quota unless the administrator sets one. `disk_bytes` is the size of the file system, or 0 if unknown.
[[nodiscard]] std::uint64_t default_storage_quota(std::uint64_t stored_bytes, std::uint64_t free_bytes,
                                                  std::uint64_t disk_bytes);
/// The size of the recent writes whose previous versions the store keeps.
[[nodiscard]] std::uint64_t history_bytes_max(std::uint64_t free_bytes);

} // namespace troupe::policies::capacity
