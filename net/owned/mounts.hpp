#pragma once
#include <string>
#include <vector>

namespace troupe::net::owned {

/// The mount points at and below a canonical path, sorted, so that each comes before those inside it. A path appears
/// once for each mount that is stacked on it.
[[nodiscard]] std::vector<std::string> mount_points(const std::string& path);

/// Whether a mount at a canonical path hides a mount of another directory there.
[[nodiscard]] bool has_hidden_mount(const std::string& path);

struct containing_mount {
  std::string mount_point;
  bool is_shared = false, is_slave = false;
};
/// Returns the mount that contains a canonical path.
[[nodiscard]] containing_mount mount_of(const std::string& path);

/// Whether the mount that contains a canonical path exchanges mount events with its bind mounts.
[[nodiscard]] bool is_on_shared_mount(const std::string& path);

} // namespace troupe::net::owned
