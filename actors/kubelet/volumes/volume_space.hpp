#pragma once
#include "actors/framework/base/environment.hpp"
#include "net/owned/directory.hpp"

/// The disk space and memory that backups, restores and moves use. These functions block, and throw on failure.
namespace troupe::actors::kubelet {

/// The limit for each table of a `tree_reader` or `tree_writer`.
[[nodiscard]] std::size_t copy_memory_bytes(const environment& env);

/// A file's share of the disk. Hard links divide it among themselves.
[[nodiscard]] std::int64_t allocated_bytes(const struct stat& status);

/// The free space that a copy must leave to the store and to other pods.
[[nodiscard]] std::uintmax_t reserved_disk_bytes(const std::string& directory);
void require_free_space(const std::string& directory, std::int64_t bytes);

/// Turns long runs of zeros into holes, if the file system can. No other process may be using the directory.
void punch_zero_blocks(const std::string& directory);

} // namespace troupe::actors::kubelet
