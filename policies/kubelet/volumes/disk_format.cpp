#include "policies/kubelet/volumes/disk_format.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::volumes {

command_line probe_command(std::string_view device) {
  return {"blkid", "-p", "-s", "TYPE", "-s", "PTTYPE", "-o", "export", std::string(device)};
}

std::string format_in(std::string_view answer) {
  bool partitions = false;
  for (const auto line : text::split(answer, '\n')) {
    if (line.starts_with("TYPE=") && line.size() > 5) return std::string(line.substr(5));
    partitions = partitions || line.starts_with("PTTYPE=");
  }
  return partitions ? "unknown data, probably partitions" : "";
}

bool is_disk_file_system(std::string_view type) noexcept {
  // With a suffix, as in "fuse.sh", mount would run a program of that name.
  return !type.empty() && !type.starts_with("fuse") &&
         type.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-") == std::string_view::npos;
}

command_line format_command(std::string_view type, std::string_view device) {
  command_line out{fmt::format("mkfs.{}", type)};
  if (type == "ext3" || type == "ext4") out.add({"-F", "-m0"});
  if (type == "xfs") out.add({"-f"});
  return out.add({device});
}

command_line check_command(std::string_view device) { return {"fsck", "-a", std::string(device)}; }

command_line grow_command(std::string_view type, std::string_view device, std::string_view mount_point) {
  if (type == "ext3" || type == "ext4") return {"resize2fs", std::string(device)};
  if (type == "xfs") return {"xfs_growfs", "-d", std::string(mount_point)};
  if (type == "btrfs") return {"btrfs", "filesystem", "resize", "max", std::string(mount_point)};
  return {};
}

bool is_broken(int code) noexcept {
  constexpr int errors_left = 4;
  return code > 0 && code < 128 && (code & errors_left) != 0;
}

} // namespace troupe::policies::volumes
