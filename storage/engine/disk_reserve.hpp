#pragma once
#include <cstdint>
#include <string>

namespace troupe::storage::engine {

/// How much room the store has on its file system.
enum class disk_level : std::uint8_t {
  ample,
  low,      ///< the file system is nearly full, or the reserve is in use
  critical, ///< less than half of the reserve is left
};

/// Disk space that the store holds back in the file `reserve` of its directory, so that it can still start and delete
/// objects after a workload has filled the file system. The file is allocated but never written.
///
/// A process has at most one reserve, which all of its shards share through the functions below. Without one, those
/// functions do nothing and the level is `ample`.
class disk_reserve {
public:
  /// Holds back `bytes`, but at most an eighth of the file system. Nothing is allocated before the directory contains a
  /// store. On a full file system, frees a little for the other files that a starting node writes.
  explicit disk_reserve(const std::string& store_directory, std::uint64_t bytes = 64 << 20);
  ~disk_reserve();
  disk_reserve(const disk_reserve&) = delete;
  disk_reserve& operator=(const disk_reserve&) = delete;

  /// Refills the reserve as far as there is room, and updates the level. Call it about once a second.
  disk_level refresh();
  /// Returns why the reserve file cannot be opened, or an empty string.
  [[nodiscard]] std::string error() const;
};

[[nodiscard]] disk_level current_disk_level() noexcept;
[[nodiscard]] bool has_disk_reserve() noexcept;
/// The free space beside the reserve at the last refresh. Without a reserve, it is the largest number.
[[nodiscard]] std::uint64_t free_disk_bytes() noexcept;

/// Allocates a range of a file without changing its size, from the reserve if the file system is full. The caller's
/// next write reports any failure. Space is freed only as it is needed, because the workload would take the rest.
void allocate_with_reserve(int fd, std::uint64_t offset, std::uint64_t bytes);

/// Asks Btrfs to overwrite the blocks of an empty file in place. Otherwise, each write to a block that was written
/// before needs a new block, which a full disk lacks. Btrfs keeps no checksums for such a file.
void disable_copy_on_write(int fd);

/// Gives bytes of the reserve back to the file system, and an inode if none is free. False if nothing was freed.
bool release_from_reserve(std::uint64_t bytes);

/// Whether a value of `new_bytes` may replace one of `old_bytes` (0: the key is new). Deleting an object takes small
/// updates, for its deletion timestamp, status and finalizers, so those pass at every level.
[[nodiscard]] bool admits_put(disk_level level, std::uint64_t old_bytes, std::uint64_t new_bytes) noexcept;

} // namespace troupe::storage::engine
