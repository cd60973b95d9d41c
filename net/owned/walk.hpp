#pragma once
#include "net/owned/directory.hpp"
#include "policies/text/error.hpp"
#include <vector>

/// Internals of `directory`.
namespace troupe::net::owned {

/// Opens a path below `base` without following links. A link in the last place is opened itself if `flags` has O_PATH.
[[nodiscard]] net::process::fd open_below(int base, const std::string& path, int flags, bool cross_mounts);
/// A path by which system calls that take no descriptor reach this one.
[[nodiscard]] std::string path_of_descriptor(int descriptor);
/// The text of errno after the operation and the path. Preserves errno.
[[nodiscard]] tl::unexpected<error> system_failure(std::string_view operation, std::string_view path);

/// A depth-first walk that keeps only the current directory open. It returns to a parent through "..", and checks that
/// it arrives at the inode that it came from.
class walker {
public:
  using visitor = std::function<bool(const entry&)>;
  explicit walker(std::string path) : path_(std::move(path)) {}

  /// Continues after an entry that cannot be read, and returns the first such error.
  [[nodiscard]] error_or<> run(int top, const visitor& visit);
  /// The first mount point that the walk skipped; empty if there was none.
  [[nodiscard]] const std::string& skipped_mount() const noexcept { return skipped_mount_; }
  /// The path of an entry of the current directory, shortened for messages.
  [[nodiscard]] std::string describe(std::string_view name) const;

private:
  struct level {
    std::string name;
    dev_t device;
    ino_t inode;
    std::vector<std::string> pending;
  };
  bool descend(int directory_handle, const std::string& name);
  bool step(const std::string& name, const visitor& visit);
  bool ascend(const visitor& visit);
  void note_failure(std::string_view operation, std::string_view name);

  std::string path_, skipped_mount_;
  net::process::fd current_;
  std::vector<level> levels_;
  error_or<> result_;
};

} // namespace troupe::net::owned
