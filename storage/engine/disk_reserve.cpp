#include "storage/engine/disk_reserve.hpp"
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <mutex>
#include <optional>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <system_error>
#include <unistd.h>
#include <vector>

namespace troupe::storage::engine {

namespace {

/// Free space below which the level is low and the reserve is not refilled. ext4 counts up to 16 MiB as free that no
/// file can get.
constexpr std::uint64_t headroom_max = 32 << 20;
/// What a starting node may need for files outside the store.
constexpr std::uint64_t startup_bytes = 1 << 20;
/// Freed together with each range, for block rounding and file system metadata.
constexpr std::uint64_t metadata_bytes = 16 << 10;
constexpr std::uint64_t spare_inodes_max = 32, inode_headroom = 64, critical_inodes = 24;
/// Btrfs frees an extent only as a whole, so the reserve consists of small ones.
constexpr std::uint64_t extent_bytes = 256 << 10;

bool is_on_btrfs(int fd) {
  struct statfs disk{};
  return ::fstatfs(fd, &disk) == 0 && disk.f_type == BTRFS_SUPER_MAGIC;
}

/// Returns the flags of a file on Btrfs that is not overwritten in place.
std::optional<int> copy_on_write_flags(int fd) {
  int flags = 0;
  if (!is_on_btrfs(fd) || ::ioctl(fd, FS_IOC_GETFLAGS, &flags) != 0 || (flags & FS_NOCOW_FL) != 0) return std::nullopt;
  return flags;
}

struct reserve_file {
  std::mutex mutex; ///< guards all members but the atomic ones
  std::string directory;
  int fd = -1, open_error = 0;
  dev_t device = 0;
  std::uint64_t wanted = 0, target = 0, held = 0;
  std::vector<int> spare_inodes; ///< Open files without a name. An exit frees them for the next start.
  std::atomic<bool> active{false};
  std::atomic<disk_level> level{disk_level::ample};
  std::atomic<std::uint64_t> free_bytes{UINT64_MAX};

  /// A new store requires an empty directory, so the file is created only after the store's FORMAT file.
  bool open() {
    if (fd >= 0 && ::access((directory + "/reserve").c_str(), F_OK) == 0) return true;
    if (::access((directory + "/FORMAT").c_str(), F_OK) != 0) return fd >= 0;
    if (fd >= 0) ::close(fd); // The file was deleted.
    fd = ::open((directory + "/reserve").c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    open_error = fd < 0 ? errno : 0;
    // Release 0.3.0 allocated a single extent. The flag marks a reserve that has been allocated again.
    if (copy_on_write_flags(fd) && ::ftruncate(fd, 0) == 0) disable_copy_on_write(fd);
    struct stat found{};
    if (fd < 0 || ::fstat(fd, &found) != 0) return false;
    device = found.st_dev;
    // A copy of the directory may have the size without the blocks.
    constexpr std::int64_t block = 512;
    held = static_cast<std::uint64_t>(std::min<std::int64_t>(found.st_size, found.st_blocks * block));
    return true;
  }

  void grow(std::uint64_t bytes) {
    for (const auto end = held + bytes; held < end;) {
      const auto step = std::min(extent_bytes, end - held);
      if (::fallocate(fd, 0, static_cast<off_t>(held), static_cast<off_t>(step)) != 0) {
        if (errno == EOPNOTSUPP) wanted = target = 0;
        return;
      }
      held += step;
    }
  }

  bool shrink(std::uint64_t bytes) {
    if (fd < 0 || held < bytes || ::ftruncate(fd, static_cast<off_t>(held - bytes)) != 0) return false;
    held -= bytes;
    level = std::max(level.load(), held < target / 2 ? disk_level::critical : disk_level::low);
    return true;
  }

  bool release_inode() {
    struct statvfs disk{};
    if (spare_inodes.empty() || ::fstatvfs(fd, &disk) != 0 || disk.f_ffree > 0) return false;
    ::close(spare_inodes.back());
    spare_inodes.pop_back();
    return true;
  }

  disk_level refill_inodes(std::uint64_t unused) {
    for (; spare_inodes.size() < spare_inodes_max && unused > 2 * inode_headroom; --unused) {
      const int spare = ::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
      if (spare < 0) break; // Not every file system supports O_TMPFILE.
      spare_inodes.push_back(spare);
    }
    if (unused >= inode_headroom) return disk_level::ample;
    return unused + spare_inodes.size() < critical_inodes ? disk_level::critical : disk_level::low;
  }

  /// Returns whether the file system is nearly full.
  bool refill() {
    struct statvfs disk{};
    if (!open() || ::fstatvfs(fd, &disk) != 0 || disk.f_blocks == 0) return false;
    const std::uint64_t total = disk.f_blocks * disk.f_frsize;
    // Btrfs has no blocks for root. Its free blocks include those that only metadata can use.
    const std::uint64_t available =
        (::geteuid() == 0 && !is_on_btrfs(fd) ? disk.f_bfree : disk.f_bavail) * disk.f_frsize;
    free_bytes = disk.f_bavail * disk.f_frsize;
    const auto headroom = std::min(headroom_max, total / 8);
    target = std::min(wanted, total / 8);
    if (held < target && available > headroom) grow(std::min(target - held, available - headroom));
    const bool full = available < headroom;
    // A file system without a limit on inodes reports a total of 0.
    const auto inodes = disk.f_files == 0 ? disk_level::ample : refill_inodes(disk.f_ffree);
    if (held < target / 2)
      level = disk_level::critical;
    else
      level = std::max(inodes, full || held < target ? disk_level::low : disk_level::ample);
    return full;
  }
};

reserve_file& process_reserve() {
  // Never destroyed: RocksDB's threads may still write while the process exits.
  static auto* const only = new reserve_file;
  return *only;
}

bool release_for(int fd, std::uint64_t bytes) {
  auto& r = process_reserve();
  const std::lock_guard lock(r.mutex);
  struct stat file{};
  return ::fstat(fd, &file) == 0 && file.st_dev == r.device && r.shrink(bytes);
}

} // namespace

disk_reserve::disk_reserve(const std::string& store_directory, std::uint64_t bytes) {
  auto& r = process_reserve();
  const std::lock_guard lock(r.mutex);
  r.directory = store_directory;
  r.wanted = bytes;
  r.active = true;
  if (r.refill() && r.held > r.target / 4 + startup_bytes) r.shrink(startup_bytes);
}

disk_reserve::~disk_reserve() {
  auto& r = process_reserve();
  const std::lock_guard lock(r.mutex);
  if (r.fd >= 0) ::close(r.fd);
  r.fd = -1;
  for (const int spare : r.spare_inodes)
    ::close(spare);
  r.spare_inodes.clear();
  r.open_error = 0;
  r.active = false;
  r.level = disk_level::ample;
  r.free_bytes = UINT64_MAX;
}

disk_level disk_reserve::refresh() {
  auto& r = process_reserve();
  const std::lock_guard lock(r.mutex);
  r.refill();
  return r.level;
}

std::string disk_reserve::error() const {
  auto& r = process_reserve();
  const std::lock_guard lock(r.mutex);
  if (r.open_error == 0) return {};
  return "cannot open " + r.directory + "/reserve: " + std::generic_category().message(r.open_error);
}

disk_level current_disk_level() noexcept { return process_reserve().level; }
bool has_disk_reserve() noexcept { return process_reserve().active; }
std::uint64_t free_disk_bytes() noexcept { return process_reserve().free_bytes; }

void allocate_with_reserve(int fd, std::uint64_t offset, std::uint64_t bytes) {
  // Another writer can take freed space first. Small steps limit what one lost race costs.
  constexpr std::uint64_t step_max = 256 << 10;
  constexpr int attempts_max = 8;
  if (!has_disk_reserve()) return;
  auto allocate = [fd](std::uint64_t at, std::uint64_t size) {
    return ::fallocate(fd, FALLOC_FL_KEEP_SIZE, static_cast<off_t>(at), static_cast<off_t>(size)) == 0 ||
           (errno != ENOSPC && errno != EDQUOT);
  };
  if (bytes == 0 || allocate(offset, bytes)) return;
  for (const auto end = offset + bytes; offset < end; offset += step_max) {
    const auto step = std::min(step_max, end - offset);
    for (int attempts = 0; !allocate(offset, step); ++attempts)
      if (attempts == attempts_max || !release_for(fd, step + metadata_bytes)) return;
  }
}

void disable_copy_on_write(int fd) {
  if (const auto flags = copy_on_write_flags(fd)) {
    const int in_place = (*flags & ~FS_COMPR_FL) | FS_NOCOW_FL;
    ::ioctl(fd, FS_IOC_SETFLAGS, &in_place); // After a failure, the file still works while the disk has space.
  }
}

bool release_from_reserve(std::uint64_t bytes) {
  auto& r = process_reserve();
  const std::lock_guard lock(r.mutex);
  const bool freed_inode = r.release_inode();
  return r.shrink(bytes) || freed_inode;
}

bool admits_put(disk_level level, std::uint64_t old_bytes, std::uint64_t new_bytes) noexcept {
  constexpr std::uint64_t growth_max = 16 << 10, critical_bytes_max = 64 << 10;
  if (level == disk_level::ample) return true;
  if (new_bytes > old_bytes + growth_max) return false;
  return level == disk_level::low || (old_bytes > 0 && new_bytes <= critical_bytes_max);
}

} // namespace troupe::storage::engine
