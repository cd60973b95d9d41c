#pragma once
#include "actors/runtime/interface/files.hpp"
#include <fcntl.h>
#include <filesystem>
#include <optional>
#include <string>

namespace troupe::actors::runtime {

/// The absolute path, free of links, that `path` leads to for a process whose root directory is `root`.
/// Returns nothing if the file does not exist. `root` itself must be free of links.
[[nodiscard]] inline std::optional<std::string> resolve_in_root(const std::string& root, const std::string& path) {
  auto found = files::open_in_root(root, path, O_PATH);
  if (!found) return std::nullopt;
  std::error_code error;
  std::string real = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(found.number()), error);
  if (error || !real.starts_with(root)) return std::nullopt;
  return real == root ? "/" : real.substr(root.size());
}

} // namespace troupe::actors::runtime
