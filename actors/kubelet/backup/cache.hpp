#pragma once
#include "actors/kubelet/volumes/volume_space.hpp"
#include "net/process/fd.hpp"

namespace troupe::actors::kubelet {

/// Keeps the encrypted metadata of one PVC's repositories between jobs, so that a job downloads only what is new.
/// Restores and drills never use it. All calls block.
class backup_cache {
public:
  /// `password` identifies the PVC. Throws a `command_error`.
  backup_cache(disk_guard disk, std::string_view password);
  /// Deletes the caches that no job uses if they are old, exceed their share of the disk, or could cause evictions.
  ~backup_cache();
  backup_cache(const backup_cache&) = delete;
  backup_cache& operator=(const backup_cache&) = delete;

  /// The value for `RESTIC_CACHE_DIR`.
  [[nodiscard]] std::string path() const { return directory_ + "/restic"; }
  void clear() const;

private:
  disk_guard disk_;
  std::string directory_;
  net::process::fd lock_;
};

} // namespace troupe::actors::kubelet
