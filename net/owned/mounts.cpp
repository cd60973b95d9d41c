#include "net/owned/mounts.hpp"
#include "net/owned/walk.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

namespace troupe::net::owned {

namespace {

/// The fifth field of a line of mountinfo, where white space and backslashes are octal escapes.
std::string mount_point_in(std::string_view line) {
  for (int field = 1; field < 5; ++field)
    line.remove_prefix(std::min(line.size(), line.find(' ') + 1));
  line = line.substr(0, line.find(' '));
  std::string out;
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '\\' && i + 3 < line.size()) {
      out += static_cast<char>((line[i + 1] - '0') * 64 + (line[i + 2] - '0') * 8 + (line[i + 3] - '0'));
      i += 3;
    } else {
      out += line[i];
    }
  }
  return out;
}

bool is_inside(std::string_view path, std::string_view parent) {
  return path.size() > parent.size() && path.starts_with(parent) && path[parent.size()] == '/';
}

/// Like `mount_points`, but without the mounts that a mount at or above the open directory hides. They keep their paths
/// in the mount table, but no path leads to them.
std::vector<std::string> reachable_mount_points(int directory, const std::string& path) {
  struct statx status{};
  if (::statx(directory, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_MNT_ID, &status) != 0 ||
      (status.stx_mask & STATX_MNT_ID) == 0)
    return mount_points(path);
  std::map<std::uint64_t, std::uint64_t> parents;
  std::vector<std::pair<std::uint64_t, std::string>> candidates;
  std::ifstream table("/proc/thread-self/mountinfo");
  for (std::string line; std::getline(table, line);) {
    char* rest = nullptr;
    const auto id = std::strtoull(line.c_str(), &rest, 10);
    parents[id] = std::strtoull(rest, nullptr, 10);
    if (auto point = mount_point_in(line); point == path || is_inside(point, path))
      candidates.emplace_back(id, std::move(point));
  }
  std::vector<std::string> out;
  for (auto& [first, point] : candidates) {
    // The root is its own parent, and a table that changes while it is read can have other cycles.
    auto id = first;
    for (auto steps = parents.size(); steps > 0 && id != status.stx_mnt_id && parents.contains(id); --steps)
      id = parents[id];
    if (id == status.stx_mnt_id) out.push_back(std::move(point));
  }
  std::ranges::sort(out);
  return out;
}

} // namespace

std::vector<std::string> mount_points(const std::string& path) {
  std::vector<std::string> out;
  std::ifstream table("/proc/thread-self/mountinfo");
  for (std::string line; std::getline(table, line);)
    if (auto point = mount_point_in(line); point == path || is_inside(point, path)) out.push_back(std::move(point));
  std::sort(out.begin(), out.end());
  return out;
}

bool has_hidden_mount(const std::string& path) {
  std::set<std::pair<std::string, std::string>> sources;
  std::ifstream table("/proc/thread-self/mountinfo");
  for (std::string line; std::getline(table, line);) {
    if (mount_point_in(line) != path) continue;
    std::string id, parent, device, root;
    std::istringstream(line) >> id >> parent >> device >> root;
    sources.emplace(device, root);
  }
  return sources.size() > 1;
}

containing_mount mount_of(const std::string& path) {
  containing_mount out;
  std::ifstream table("/proc/thread-self/mountinfo");
  for (std::string line; std::getline(table, line);) {
    auto point = mount_point_in(line);
    if (point.size() < out.mount_point.size() || (point != "/" && point != path && !is_inside(path, point))) continue;
    const auto has = [&](std::string_view field) { return line.find(field) < line.find(" - "); };
    out = {std::move(point), has(" shared:"), has(" master:")};
  }
  return out;
}

bool is_on_shared_mount(const std::string& path) { return mount_of(path).is_shared; }

error_or<> directory::detach(std::string_view path, bool has_submounts) const {
  const auto parent = parent_of(path);
  if (!parent.handle_) return parent.not_open();
  const std::string name(path.substr(path.rfind('/') + 1));
  const auto whole = fmt::format("{}/{}", path_, path);
  // The submounts of a recursive bind mount share unmount events with their originals, which belong to the host. Other
  // mounts are not opened, because that can block on an unreachable file server.
  if (has_submounts) {
    const auto top = open_below(parent.handle_.number(), name, O_PATH, true);
    if (!top || ::mount(nullptr, path_of_descriptor(top.number()).c_str(), nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
      return system_failure("unmount", whole);
  }
  const auto target = fmt::format("{}/{}", path_of_descriptor(parent.handle_.number()), name);
  if (::umount2(target.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) != 0) return system_failure("unmount", whole);
  return {};
}

error_or<> directory::unmount(std::string_view path) const {
  const auto parent = parent_of(path);
  if (!parent.handle_) return parent.error_ == ENOENT ? error_or<>() : parent.not_open();
  return detach_all(path);
}

error_or<> directory::unmount_content() const {
  if (!handle_) return error_ == ENOENT ? error_or<>() : not_open();
  return detach_all("");
}

error_or<> directory::detach_all(std::string_view path) const {
  std::error_code error;
  const auto root = std::filesystem::read_symlink(path_of_descriptor(handle_.number()), error).string();
  if (error) return failure(fmt::format("resolve {}: {}", path_, error.message()));
  auto mounted = [&] {
    auto points = reachable_mount_points(handle_.number(), path.empty() ? root : fmt::format("{}/{}", root, path));
    std::erase(points, root);
    return points;
  };
  // Each round uncovers the mounts that were stacked below those of the round before.
  for (auto points = mounted(); !points.empty();) {
    error_or<> result;
    for (auto& point : points) {
      if (std::ranges::any_of(points, [&](auto& other) { return is_inside(point, other); })) continue;
      const bool has_submounts = std::ranges::any_of(points, [&](auto& other) { return is_inside(other, point); });
      if (auto done = detach(std::string_view(point).substr(root.size() + 1), has_submounts); !done) result = done;
    }
    auto left = mounted();
    if (left.size() >= points.size()) return result ? failure("cannot unmount " + left.front()) : result;
    points = std::move(left);
  }
  return {};
}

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
  if (!has_option(wanted, "rshared") &&
      ::mount(nullptr, path.c_str(), nullptr, MS_REC | (is_slave ? MS_SLAVE : MS_PRIVATE), nullptr) != 0)
    return false;
  if (mount_attr read_only{.attr_set = MOUNT_ATTR_RDONLY}; has_option(wanted, "rro"))
    if (::mount_setattr(mounted, "", AT_EMPTY_PATH | AT_RECURSIVE, &read_only, sizeof read_only) != 0) return false;

  unsigned long flags = 0;
  for (const auto& [name, flag] : {std::pair("ro", MS_RDONLY),
                                   {"nosuid", MS_NOSUID},
                                   {"nodev", MS_NODEV},
                                   {"noexec", MS_NOEXEC},
                                   {"nosymfollow", MS_NOSYMFOLLOW}})
    if (has_option(wanted, name)) flags |= flag;
  if (flags == 0) return true;
  // As in an OCI runtime, the remount clears the flags that the options lack. A user namespace does not allow that for
  // the flags that it has inherited. These ST_ constants equal their MS_ counterparts.
  struct statvfs current{};
  if (::fstatvfs(mounted, &current) != 0) return false;
  const auto remount = [&](unsigned long kept) {
    return ::mount(nullptr, path.c_str(), nullptr, MS_BIND | MS_REMOUNT | flags | (current.f_flag & kept), nullptr) ==
           0;
  };
  return remount(ST_RDONLY) || (errno == EPERM && remount(ST_RDONLY | ST_NOSUID | ST_NODEV | ST_NOEXEC));
}

bool is_shared_mount(int descriptor) {
  struct statx status{};
  if (::statx(descriptor, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_MNT_ID, &status) != 0) return false;
  const auto id = fmt::format("{} ", status.stx_mnt_id);
  std::ifstream table("/proc/thread-self/mountinfo");
  for (std::string line; std::getline(table, line);)
    if (line.starts_with(id)) return line.find(" shared:") < line.find(" - ");
  return false;
}

bool is_root_of_mount(int descriptor) {
  struct statx status{};
  return ::statx(descriptor, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, 0, &status) == 0 &&
         (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

constexpr unsigned between_descriptors = MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH;

/// Attaches a mount below the shared mount `parent`, which leaves its peers for that moment. Linux 5.15 can do this.
bool attach_without_propagation(int mount, int target, int parent) {
  const fd peer(::open_tree(parent, "", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH));
  return peer && ::mount(nullptr, path_of_descriptor(parent).c_str(), nullptr, MS_PRIVATE, nullptr) == 0 &&
         ::move_mount(mount, "", target, "", between_descriptors) == 0 &&
         ::move_mount(peer.number(), "", parent, "", between_descriptors | MOVE_MOUNT_SET_GROUP) == 0;
}

error_or<> attach(const std::string& root, const bind_mount& wanted, bool has_shared_mounts) {
  const unsigned depth = has_option(wanted, "rbind") ? AT_RECURSIVE : 0;
  const fd copy(::open_tree(AT_FDCWD, wanted.source.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | depth));
  struct stat source{};
  if (!copy || ::fstat(copy.number(), &source) != 0) return system_failure("open", wanted.source);

  fd target(::open(root.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  fd parent; // The root of the mount that contains the target
  const auto names = text::split(wanted.path, '/');
  for (std::size_t i = 0; target && i < names.size(); ++i) {
    target = open_mount_point(target.number(), std::string(names[i]), i + 1 < names.size() || S_ISDIR(source.st_mode));
    if (!target || !has_shared_mounts || !is_root_of_mount(target.number())) continue;
    parent.reset(::fcntl(target.number(), F_DUPFD_CLOEXEC, 0));
    if (!parent) return system_failure("mount", wanted.source);
  }
  if (!target) return system_failure("create the mount point for", wanted.source);

  const bool is_attached = parent && is_shared_mount(parent.number())
                               ? attach_without_propagation(copy.number(), target.number(), parent.number())
                               : ::move_mount(copy.number(), "", target.number(), "", between_descriptors) == 0;
  if (!is_attached || !apply_options(copy.number(), wanted)) return system_failure("mount", wanted.source);
  return {};
}

} // namespace

error_or<> create_mount_tree(const std::string& root, std::span<const bind_mount> mounts) {
  if (auto done = make_directories(root, 0700); !done) return done;
  // A source such as / contains other trees. If they were copied with it, each tree would double the mount table.
  if (::mount(root.c_str(), root.c_str(), nullptr, MS_BIND, nullptr) != 0 ||
      ::mount(nullptr, root.c_str(), nullptr, MS_UNBINDABLE, nullptr) != 0)
    return system_failure("mount", root);
  const bool has_shared = std::ranges::any_of(mounts, [](const auto& each) { return has_option(each, "rshared"); });
  for (const auto& each : mounts)
    if (auto done = attach(root, each, has_shared); !done)
      return failure("/" + each.path + ": " + done.error().message());
  return {};
}

} // namespace troupe::net::owned
