#pragma once
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

/// The Multus daemon looks for plugins only in /opt/cni/bin, and distributions install them elsewhere. A symbolic link
/// would not resolve in its container, and an installer that overwrites a hard link would change the package's file.
/// All arguments are lists of directories, as in CNI_PATH. The copies are in the first directory of `to`.
namespace troupe::net::cni {

/// Copies the directory of `from` that has the bridge plugin. Updates earlier copies, and replaces no other file.
[[nodiscard]] error_or<> copy_plugins(std::string_view from, std::string_view to);

[[nodiscard]] error_or<> remove_plugin_copies(std::string_view to);

} // namespace troupe::net::cni
