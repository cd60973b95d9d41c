#pragma once
#include "policies/text/error.hpp"
#include "tools/chaos/live/layout.hpp"
#include <string>

/// A disk that loses unsynced data when its power fails: ext4 in the sparse file `<mount_point>.img`. The kernel
/// releases its loop device with the last mount.
namespace troupe::tools::chaos::live {

/// The commands that create the disk, and mount it on an existing directory.
[[nodiscard]] std::vector<words> create_disk_commands(const std::string& mount_point);

/// Fails all further writes, without flushing anything. Rejects a directory that is not the mount of such a disk.
[[nodiscard]] error_or<> cut_disk_power(const std::string& mount_point);

/// The commands that mount the disk again, after it has lost power and was unmounted.
[[nodiscard]] std::vector<words> restore_disk_commands(const std::string& mount_point);

} // namespace troupe::tools::chaos::live
