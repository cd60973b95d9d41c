#include "net/owned/mount_tree.hpp"
#include "net/owned/walk.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/statvfs.h>

namespace troupe::net::owned {

using net::process::fd;

namespace {

/// Each function here that returns a closed descriptor or false leaves the reason in errno.
bool create_mount_point(int parent, const std::string& name, bool is_directory) {
  if (is_directory && ::mkdirat(parent, name.c_str(), 0700) != 0) return errno == EEXIST;
  const fd created = open_below(parent, name, O_RDONLY | (is_directory ? O_DIRECTORY : O_CREAT | O_EXCL), false);
  if (!created) return errno == EEXIST;
  // A directory inherits the set-group-ID bit of a volume with fsGroup.
  struct stat status{};
  return ::fstat(created.number(), &status) == 0 && ::fchmod(created.number(), 0755 | (status.st_mode & S_ISGID)) == 0;
}

fd open_mount_point(int parent, const std::string& name, bool is_directory) {
  auto found = open_below(parent, name, O_PATH, true);
  if (!found && errno == ENOENT && create_mount_point(parent, name, is_directory))
    found = open_below(parent, name, O_PATH, true);
  struct stat status{};
  if (!found || ::fstat(found.number(), &status) != 0) return {};
  if (!S_ISLNK(status.st_mode) && S_ISDIR(status.st_mode) == is_directory) return found;
  errno = S_ISLNK(status.st_mode) ? ELOOP : is_directory ? ENOTDIR : EISDIR;
  return {};
}

bool has_option(const bind_mount& wanted, std::string_view option) {
  return std::ranges::find(wanted.options, option) != wanted.options.end();
}

bool apply_options(int mounted, const bind_mount& wanted) {
  const auto path = path_of_descriptor(mounted);
  const bool is_slave = has_option(wanted, "rslave") || has_option(wanted, "slave");
  if (::mount(nullptr, path.c_str(), nullptr, MS_REC | (is_slave ? MS_SLAVE : MS_PRIVATE), nullptr) != 0) return false;
  if (mount_attr read_only{.attr_set = MOUNT_ATTR_RDONLY}; has_option(wanted, "rro"))
    if (::mount_setattr(mounted, "", AT_EMPTY_PATH | AT_RECURSIVE, &read_only, sizeof read_only) != 0) return false;

  unsigned long flags = 0;
  for (const auto& [name, flag] :
       {std::pair("ro", MS_RDONLY), {"nosuid", MS_NOSUID}, {"nodev", MS_NODEV}, {"noexec", MS_NOEXEC}})
    if (has_option(wanted, name)) flags |= flag;
  if (flags == 0) return true;
  // A remount clears the flags that it does not repeat. These ST_ constants equal their MS_ counterparts.
  struct statvfs current{};
  if (::fstatvfs(mounted, &current) != 0) return false;
  flags |= current.f_flag & (ST_RDONLY | ST_NOSUID | ST_NODEV | ST_NOEXEC);
  return ::mount(nullptr, path.c_str(), nullptr, MS_BIND | MS_REMOUNT | flags, nullptr) == 0;
}

error_or<> attach(const std::string& root, const bind_mount& wanted) {
  const unsigned depth = has_option(wanted, "rbind") ? AT_RECURSIVE : 0;
  const fd copy(::open_tree(AT_FDCWD, wanted.source.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | depth));
  struct stat source{};
  if (!copy || ::fstat(copy.number(), &source) != 0) return system_failure("open", wanted.source);

  fd target(::open(root.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  const auto names = text::split(wanted.path, '/');
  for (std::size_t i = 0; target && i < names.size(); ++i)
    target = open_mount_point(target.number(), std::string(names[i]), i + 1 < names.size() || S_ISDIR(source.st_mode));
  if (!target) return system_failure("create the mount point for", wanted.source);

  if (::move_mount(copy.number(), "", target.number(), "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) != 0 ||
      !apply_options(copy.number(), wanted))
    return system_failure("mount", wanted.source);
  return {};
}

} // namespace

error_or<> create_mount_tree(const std::string& root, std::span<const bind_mount> mounts) {
  if (auto done = make_directories(root, 0700); !done) return done;
  // A source such as / contains other trees. If they were copied with it, each tree would double the mount table.
  if (::mount(root.c_str(), root.c_str(), nullptr, MS_BIND, nullptr) != 0 ||
      ::mount(nullptr, root.c_str(), nullptr, MS_UNBINDABLE, nullptr) != 0)
    return system_failure("mount", root);
  for (const auto& each : mounts)
    if (auto done = attach(root, each); !done) return failure("/" + each.path + ": " + done.error().message());
  return {};
}

} // namespace troupe::net::owned
