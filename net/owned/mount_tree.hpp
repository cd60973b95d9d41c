#pragma once
#include "net/owned/directory.hpp"
#include "policies/text/error.hpp"
#include <span>
#include <vector>

namespace troupe::net::owned {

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
