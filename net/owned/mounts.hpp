#pragma once
#include "net/owned/directory.hpp"
#include "policies/text/error.hpp"
#include <span>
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

struct bind_mount {
  std::string source;
  std::string path;                 ///< Relative to the root of the tree
  std::vector<std::string> options; ///< As in an OCI configuration, such as rbind, rslave and ro
};

/// Creates the directory `root` and mounts the sources below it in order, with their missing mount points.
///
/// A path can lead into an earlier source, whose content other processes change at the same time. No link is followed,
/// and each step uses the descriptor from the step before. No mount propagates to a source or out of `root`.
/// Use `directory::unmount` to remove the tree, also after a failure.
[[nodiscard]] error_or<> create_mount_tree(const std::string& root, std::span<const bind_mount> mounts);

} // namespace troupe::net::owned
