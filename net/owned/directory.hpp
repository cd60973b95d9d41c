#pragma once
#include "net/process/fd.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <sys/stat.h>

/// Troupe runs as root, so a wrong path or PID can destroy the host. Recursive deletes, unmounts, chmod, chown and
/// signals go through the types of this namespace; tests/tidy bans the system calls elsewhere. All calls block.
namespace troupe::net::owned {

/// An open file of any type inside an owned directory. Changes reach this inode even if its name is replaced.
class file {
public:
  /// The status at the time the file was opened.
  [[nodiscard]] const struct stat& status() const noexcept { return status_; }
  /// Does nothing for a symbolic link.
  [[nodiscard]] error_or<> set_mode(unsigned mode) const;
  /// -1 keeps the user or the group. A symbolic link is changed itself. After a failure, errno holds the reason.
  [[nodiscard]] error_or<> set_owner(std::int64_t user, std::int64_t group) const;

private:
  friend class directory;
  friend class walker;
  file(net::process::fd handle, std::string name);

  net::process::fd handle_;
  std::string name_;
  struct stat status_{};
};

/// One step of a walk.
struct entry {
  const file& self;
  const std::string& name;
  int parent; ///< Descriptor of the directory that contains it, for `openat`.
};

/// An open directory that belongs to this instance.
///
/// Methods take a path that is strictly below it: one or more names, none of them empty, "." or "..". No symbolic link
/// is followed. An ID that is unexpectedly empty therefore gives an error, never the parent directory.
/// If the directory cannot be opened, each method reports that; removing or unmounting what is missing succeeds.
class directory {
public:
  /// `root` must come from the configuration, or be a directory that the caller created. Append names from state files
  /// or API objects with `below` instead. Links in `root` are followed. An empty path and "/" are rejected.
  explicit directory(std::string root);

  /// The path may lead through mount points.
  [[nodiscard]] directory below(std::string_view path) const;
  [[nodiscard]] error_or<file> open(std::string_view path) const;
  [[nodiscard]] error_or<file> self() const;
  [[nodiscard]] error_or<> set_mode(unsigned mode) const;
  [[nodiscard]] error_or<> set_mode(std::string_view path, unsigned mode) const;

  /// Removes a file or a tree of any depth. A mount point in it keeps its content and makes the call fail.
  [[nodiscard]] error_or<> remove(std::string_view path) const;
  /// Removes the content in the same way, and then the directory unless it is a mount point. If the root was a symbolic
  /// link, removes only the link.
  [[nodiscard]] error_or<> remove_self() const;
  /// Detaches all mounts at and below the path. The originals of recursive bind mounts stay mounted.
  [[nodiscard]] error_or<> unmount(std::string_view path) const;
  /// Detaches all mounts below the directory, but not one at the directory itself.
  [[nodiscard]] error_or<> unmount_content() const;
  /// Visits everything below the directory, each directory after its content, until `visit` returns false. Skips mount
  /// points and files that vanish. Uses a constant number of descriptors and no recursion.
  [[nodiscard]] error_or<> walk(const std::function<bool(const entry&)>& visit) const;

private:
  directory(net::process::fd handle, std::string path, int error);
  /// The directory that contains the last name of the path.
  [[nodiscard]] directory parent_of(std::string_view path) const;
  [[nodiscard]] error_or<> remove_content() const;
  /// An empty path stands for everything below the directory.
  [[nodiscard]] error_or<> detach_all(std::string_view path) const;
  [[nodiscard]] error_or<> detach(std::string_view path, bool has_submounts) const;
  [[nodiscard]] tl::unexpected<error> not_open() const;

  net::process::fd handle_;
  std::string path_;
  int error_ = 0; ///< Why `handle_` is not open.
};

/// Whether a path consists of one or more names, none of them empty, "." or "..".
[[nodiscard]] bool is_strictly_below(std::string_view path) noexcept;

/// Creates the missing directories of a path with this mode, whatever the umask. Existing ones are not changed.
[[nodiscard]] error_or<> make_directories(const std::string& path, unsigned mode);

} // namespace troupe::net::owned
