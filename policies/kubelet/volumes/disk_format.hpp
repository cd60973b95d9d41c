#pragma once
#include "policies/text/command_line.hpp"
#include <string>
#include <string_view>

namespace troupe::policies::volumes {

using text::command_line;

// File systems on disks that a node brings to pods: empty ones are formatted, others are checked.

/// Asks what is on the disk.
[[nodiscard]] command_line probe_command(std::string_view device);
/// What it answers: "ext4"; empty: the disk is empty.
[[nodiscard]] std::string format_in(std::string_view answer);

[[nodiscard]] command_line format_command(std::string_view type, std::string_view device);
/// Whether the `fsType` of a volume is a plain name. It becomes part of the names of programs.
[[nodiscard]] bool is_disk_file_system(std::string_view type) noexcept;
[[nodiscard]] command_line check_command(std::string_view device);
/// Grows a mounted file system to the size of its disk. Empty if the type does not support that.
[[nodiscard]] command_line grow_command(std::string_view type, std::string_view device, std::string_view mount_point);
/// Whether the exit status of a file system check reports errors that it could not repair.
[[nodiscard]] bool is_broken(int code) noexcept;

} // namespace troupe::policies::volumes
