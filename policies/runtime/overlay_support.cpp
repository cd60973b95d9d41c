#include "policies/runtime/overlay_support.hpp"
#include <cerrno>
#include <fmt/format.h>
#include <system_error>

namespace troupe::policies::oci {

bool is_fault_of_file_system(const overlay_failure& failed) {
  const int number = failed.error_number;
  if (failed.step == overlay_step::mount) return number == EINVAL;
  // The kernel reports EIO if it cannot mark a directory as opaque.
  return failed.step == overlay_step::replace_directory && (number == EINVAL || number == EOPNOTSUPP || number == EIO);
}

std::string describe(const overlay_failure& failed) {
  const char* action = failed.step == overlay_step::prepare ? "prepare"
                       : failed.step == overlay_step::mount ? "mount"
                                                            : "replace a directory in";
  return fmt::format("cannot {} a test overlay: {}", action, std::generic_category().message(failed.error_number));
}

std::string unsuitable_file_system_message(std::string_view directory, const overlay_failure& failed) {
  return fmt::format("the file system of {} cannot hold the writable layers of containers ({}); NFS, overlays and ZFS "
                     "before 2.2 have this limit. Set --data-dir to a directory on ext4, XFS or Btrfs. On ZFS, you can "
                     "format a zvol with ext4; in a container, use a volume",
                     directory, describe(failed));
}

} // namespace troupe::policies::oci
