#include "tools/chaos/live/loop_disk.hpp"
#include "net/process/fd.hpp"
#include "policies/text/strings.hpp"
#include "tools/options/text_file.hpp"
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

namespace troupe::tools::chaos::live {

namespace {

std::string disk_image_of(const std::string& mount_point) { return mount_point + ".img"; }

/// The image needs no flushes, because the machine keeps its power. The other options stop ext4 from writing data that
/// was never synced, which would hide a missing fsync.
words mount_disk_command(const std::string& mount_point) {
  constexpr const char* options = "loop,nobarrier,noinit_itable,noauto_da_alloc,commit=600";
  return {"mount", "-t", "ext4", "-o", options, disk_image_of(mount_point), mount_point};
}

} // namespace

std::vector<words> create_disk_commands(const std::string& mount_point) {
  return {{"mkfs.ext4", "-q", "-J", "size=16", "-E", "lazy_itable_init,lazy_journal_init", disk_image_of(mount_point),
           "16G"},
          mount_disk_command(mount_point)};
}

error_or<> cut_disk_power(const std::string& mount_point) {
  const net::process::fd root(::open(mount_point.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  struct stat status{};
  if (!root || ::fstat(root.number(), &status) != 0)
    return failure(fmt::format("cannot open {}: {}", mount_point, std::strerror(errno)));
  // On a plain directory, the call below would shut down the machine's own file system.
  const auto backing =
      read_or_empty(fmt::format("/sys/dev/block/{}:{}/loop/backing_file", major(status.st_dev), minor(status.st_dev)));
  if (std::error_code error; !std::filesystem::equivalent(text::trim(backing), disk_image_of(mount_point), error))
    return failure(fmt::format("{} is not a mount of {}", mount_point, disk_image_of(mount_point)));
  constexpr auto ext4_shutdown = _IOR('X', 125, std::uint32_t);
  std::uint32_t no_log_flush = 2;
  if (::ioctl(root.number(), ext4_shutdown, &no_log_flush) != 0)
    return failure(fmt::format("cannot shut down {}: {}", mount_point, std::strerror(errno)));
  return {};
}

std::vector<words> restore_disk_commands(const std::string& mount_point) {
  const auto image = disk_image_of(mount_point), copy = image + ".copy";
  // Removing the directory detaches the mounts that other hosts have inherited. An open file can still keep the failed
  // file system alive, so the new mount uses a copy.
  return {{"rmdir", "--", mount_point},
          {"mkdir", "--", mount_point},
          {"cp", "--sparse=always", image, copy},
          {"mv", copy, image},
          mount_disk_command(mount_point)};
}

} // namespace troupe::tools::chaos::live
