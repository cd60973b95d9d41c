#pragma once
#include "actors/framework/base/environment.hpp"
#include "net/owned/directory.hpp"

/// The disk space and memory that backups, restores and moves use. These functions block, and throw on failure.
namespace troupe::actors::kubelet {

/// The limit for each table of a `tree_reader` or `tree_writer`.
[[nodiscard]] std::size_t copy_memory_bytes(const environment& env);

struct volume_size {
  std::int64_t bytes{};
  bool complete = true;
  std::string error{}; ///< Why the walk failed, if it did
};
/// Adds up the allocated blocks until `may_continue` returns false. Hard links share the size of their file.
[[nodiscard]] volume_size measure_volume(const std::string& path, const std::function<bool()>& may_continue);

/// The free space that a copy must leave to the store and to other pods.
[[nodiscard]] std::uintmax_t reserved_disk_bytes(const std::string& directory);
void require_free_space(const std::string& directory, std::int64_t bytes);

/// Turns long runs of zeros into holes, if the file system can. No other process may be using the directory.
void punch_zero_blocks(const std::string& directory);

} // namespace troupe::actors::kubelet
