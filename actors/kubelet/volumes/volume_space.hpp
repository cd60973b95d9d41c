#pragma once
#include "actors/framework/base/environment.hpp"
#include "net/owned/directory.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/kubelet/node/eviction.hpp"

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

class disk_space_error : public command_error {
public:
  using command_error::command_error;
};

/// Keeps copies of volumes from causing disk pressure. Eviction watches only the file system of the data directory.
struct disk_guard {
  std::string data_dir{};
  std::vector<policies::node::eviction_threshold> thresholds{};

  /// The bytes that must stay free in `directory` to avoid evictions. It is 0 on other file systems.
  [[nodiscard]] std::uintmax_t eviction_reserve(const std::string& directory) const;
  /// Throws a `disk_space_error` if writing `bytes` to `directory` would bring the node close to an eviction threshold.
  void require_eviction_reserve(const std::string& directory, std::int64_t bytes = 0) const;
  /// Also requires a reserve for the store and for other pods, on any file system.
  void require_free_space(const std::string& directory, std::int64_t bytes = 0) const;
};

/// Turns long runs of zeros into holes, if the file system can. No other process may be using the directory.
void punch_zero_blocks(const std::string& directory);

} // namespace troupe::actors::kubelet
