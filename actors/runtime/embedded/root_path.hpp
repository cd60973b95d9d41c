#pragma once
#include "actors/runtime/interface/files.hpp"
#include <fcntl.h>
#include <filesystem>
#include <optional>
#include <string>

namespace troupe::actors::runtime {

/// The absolute path, free of links, that `path` leads to for a process whose root directory is `root`.
/// Returns nothing if the file does not exist. `root` itself must be free of links.
/// Throws if the file may exist but cannot be examined.
[[nodiscard]] inline std::optional<std::string> resolve_in_root(const std::string& root, const std::string& path) {
  auto found = files::open_in_root(root, path, O_PATH);
  // The kernel asks for a retry if any mount or rename happens while it resolves "..".
  for (int retries = 32; !found && errno == EAGAIN && retries > 0; --retries)
    found = files::open_in_root(root, path, O_PATH);
  if (!found) {
    const int error = errno;
    if (error == ENOENT || error == ENOTDIR || error == ELOOP || error == ENAMETOOLONG) return std::nullopt;
    throw std::system_error(error, std::generic_category(), "cannot resolve " + path + " in " + root);
  }
  const std::string real = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(found.number()));
  if (!real.starts_with(root)) return std::nullopt;
  return real == root ? "/" : real.substr(root.size());
}

} // namespace troupe::actors::runtime
