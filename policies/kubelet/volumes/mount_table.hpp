#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::volumes {

/// What the kernel has mounted, in the order of mounting: /proc/self/mountinfo. To read it asks no server.
struct mount_entry {
  std::string path, type;
  std::string device; ///< "8:1"
};
[[nodiscard]] std::vector<mount_entry> parse_mount_table(std::string_view text);

/// Mounts of host programs for the pod with that directory, and whatever else leads to a server there. The last mounted
/// one first, as they have to go.
[[nodiscard]] std::vector<std::string> mounts_of_pod(const std::vector<mount_entry>& all, std::string_view directory);

} // namespace troupe::policies::volumes
