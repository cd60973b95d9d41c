#include "actors/process/data_disk.hpp"
#include "net/process/fd.hpp"
#include <array>
#include <cerrno>
#include <fcntl.h>
#include <sys/statvfs.h>
#include <system_error>

namespace troupe::actors::cluster {

namespace {

/// Returns the value of errno, or 0.
int access_disk_through(const std::string& path) {
  const net::process::fd file(::open(path.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC));
  alignas(4096) std::array<char, 4096> block{};
  // A write of no bytes waits for a frozen file system.
  if (!file || ::pwrite(file.number(), block.data(), 0, 0) < 0) return errno;
  // A direct read waits for the device.
  if (::fcntl(file.number(), F_SETFL, O_DIRECT) != 0) return errno;
  return ::pread(file.number(), block.data(), block.size(), 0) < 0 ? errno : 0;
}

} // namespace

error_or<policies::health::disk_space> probe_data_disk(const std::string& data_dir) {
  // Other errors, such as a deleted file or a file system without direct reads, are no fault of the disk.
  if (const int code = access_disk_through(data_dir + "/lock"); code == EIO || code == EROFS || code == ENOTCONN)
    return failure("cannot use " + data_dir + ": " + std::generic_category().message(code));
  policies::health::disk_space space;
  struct statvfs found{};
  if (::statvfs(data_dir.c_str(), &found) != 0) return space;
  space.total = found.f_blocks * found.f_frsize;
  const bool has_inodes = found.f_files == 0 || found.f_ffree > 0;
  if (has_inodes) space.available = (::geteuid() == 0 ? found.f_bfree : found.f_bavail) * found.f_frsize;
  // The store can be a mount point. It is missing if it is kept in memory or is being repaired.
  struct statvfs mounted{};
  if (::statvfs((data_dir + "/store").c_str(), &mounted) == 0) found = mounted;
  space.store_available = found.f_bavail * found.f_frsize;
  space.store_total = found.f_blocks * found.f_frsize;
  return space;
}

} // namespace troupe::actors::cluster
