#pragma once
#include "net/process/fd.hpp"
#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace troupe::net::process {

/// Checks many files for changes with one system call. It misses new mounts and writes by other hosts.
class file_watch {
public:
  /// Watches the file that is now at this absolute path, so call it again after each change.
  void add(const std::string& file);
  /// Returns true if a file has changed or moved since the last call, or if one could not be watched.
  [[nodiscard]] bool take_changes();

private:
  fd events_;
  bool has_failed_ = false;
};

/// Changes with the content of a file, or with the entries of a directory.
using file_version = std::array<std::int64_t, 4>;

/// Returns nothing if the file is missing, or if it is so new that another change could get the same timestamp.
[[nodiscard]] std::optional<file_version> settled_version(const std::string& path,
                                                          std::chrono::seconds age_min = std::chrono::seconds(3));

} // namespace troupe::net::process
