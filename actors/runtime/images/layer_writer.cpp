#include "actors/runtime/images/layer_writer.hpp"
#include "actors/runtime/images/overlay_attributes.hpp"
#include "net/owned/directory.hpp"
#include "policies/runtime/layer.hpp"
#include <archive.h>
#include <archive_entry.h>
#include <climits>
#include <deque>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/xattr.h>

namespace troupe::actors::runtime {

namespace oci = policies::oci;
using net::process::fd;

namespace {

constexpr int layer_links_max = 255;
constexpr int layer_directory_flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;

/// "a/../b" is "b". Fails for a name that leaves the root.
error_or<std::string> entry_path(const char* name) {
  if (!name) return failure("an entry of the layer has no readable name");
  auto safe = oci::safe_path(std::filesystem::path(name).lexically_normal().native());
  if (!safe) return failure(fmt::format("the layer has an entry outside of its root: \"{}\"", name));
  return std::move(*safe);
}

/// The parent of a path, with its trailing slash, and the last component.
std::pair<std::string, std::string> parent_and_name(const std::string& path) {
  auto begin = path.rfind('/') + 1;
  return {path.substr(0, begin), path.substr(begin)};
}

void prepend_components(std::deque<std::string>& to, const std::filesystem::path& path) {
  auto relative = path.relative_path();
  to.insert(to.begin(), relative.begin(), relative.end());
}

timespec entry_time(archive_entry* entry) { return {archive_entry_mtime(entry), archive_entry_mtime_nsec(entry)}; }

error_or<> write_regular_file(archive* from, archive_entry* entry, int parent, const std::string& name) {
  fd file(::openat(parent, name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file) return files::failure("create");
  const void* block = nullptr;
  std::size_t size = 0;
  la_int64_t offset = 0, end = 0;
  int result = 0;
  while ((result = archive_read_data_block(from, &block, &size, &offset)) == ARCHIVE_OK)
    for (std::string_view rest(static_cast<const char*>(block), size); !rest.empty(); end = offset) {
      auto written = ::pwrite(file.number(), rest.data(), rest.size(), offset);
      if (written < 0) return files::failure("write");
      rest.remove_prefix(static_cast<std::size_t>(written));
      offset += written;
    }
  if (result != ARCHIVE_EOF) {
    auto* reason = archive_error_string(from);
    return failure(std::string(reason ? reason : "the archive is damaged"));
  }
  // A sparse file can end with a hole.
  if (end < archive_entry_size(entry) && ::ftruncate(file.number(), archive_entry_size(entry)) != 0)
    return files::failure("resize");
  return {};
}

error_or<> set_entry_xattrs(archive_entry* entry, int parent, const std::string& name) {
  const char* key = nullptr;
  const void* value = nullptr;
  std::size_t size = 0;
  archive_entry_xattr_reset(entry);
  while (archive_entry_xattr_next(entry, &key, &value, &size) == ARCHIVE_OK) {
    if (!key || is_reserved_attribute(key)) continue;
    if (::lsetxattr(fmt::format("/proc/self/fd/{}/{}", parent, name).c_str(), key, value, size, 0) == 0) continue;
    // Only regular files and directories can have user attributes.
    if (errno != ENOTSUP && !(errno == EPERM && std::string_view(key).starts_with("user.")))
      return files::failure(fmt::format("set attribute {}", key));
  }
  return {};
}

/// The owner comes first: changing it clears the setuid bit and file capabilities.
error_or<> set_entry_metadata(archive_entry* entry, int parent, const std::string& name) {
  const auto uid = archive_entry_uid(entry), gid = archive_entry_gid(entry);
  if (uid < 0 || uid > UINT32_MAX || gid < 0 || gid > UINT32_MAX)
    return failure(fmt::format("owner {}:{} is out of range", uid, gid));
  struct stat s{};
  if (::fchownat(parent, name.c_str(), static_cast<uid_t>(uid), static_cast<gid_t>(gid), AT_SYMLINK_NOFOLLOW) != 0 ||
      ::fstatat(parent, name.c_str(), &s, AT_SYMLINK_NOFOLLOW) != 0)
    return files::failure(errno == EINVAL ? fmt::format("owner {}:{} is not mapped in this user namespace", uid, gid)
                                          : "set owner");
  if (auto done = set_entry_xattrs(entry, parent, name); !done) return done;
  if (!S_ISLNK(s.st_mode) && ::fchmodat(parent, name.c_str(), archive_entry_perm(entry) & 07777, 0) != 0)
    return files::failure("set mode");
  const timespec times[] = {entry_time(entry), entry_time(entry)};
  (void)::utimensat(parent, name.c_str(), times, AT_SYMLINK_NOFOLLOW); // An invalid time does not fail the image.
  return {};
}

} // namespace

layer_writer::layer_writer(std::string root) : root_(std::move(root)) {}

error_or<layer_writer::directory> layer_writer::resolve(const std::string& path, bool create) {
  auto top = [&] { return directory{fd(::open(root_.c_str(), layer_directory_flags)), {}}; };
  auto at = top();
  std::deque<std::string> pending;
  prepend_components(pending, path);
  for (int links = 0; at.handle && !pending.empty();) {
    const auto name = std::move(pending.front());
    pending.pop_front();
    if (name.empty() || name == "." || (name == ".." && at.path.empty())) continue;
    const int parent = at.handle.number();
    fd next(::openat(parent, name.c_str(), layer_directory_flags));
    if (!next && errno == ENOENT && create) {
      if (::mkdirat(parent, name.c_str(), 0700) == 0) next.reset(::openat(parent, name.c_str(), layer_directory_flags));
      if (!next || ::fchmod(next.number(), 0755) != 0) return files::failure("create directory " + at.path + name);
      implied_.insert(at.path + name);
    }
    if (next) {
      at.path = name == ".." ? parent_and_name(at.path.substr(0, at.path.size() - 1)).first : at.path + name + "/";
      at.handle = std::move(next);
      if (at.path.size() >= PATH_MAX) return failure("file name too long");
      continue;
    }
    auto failed = files::failure("open directory " + at.path + name);
    std::string target(PATH_MAX, '\0');
    const auto size = ::readlinkat(parent, name.c_str(), target.data(), target.size());
    if (size <= 0) return failed;
    if (++links > layer_links_max) return failure("too many levels of symbolic links");
    target.resize(static_cast<std::size_t>(size));
    if (target.starts_with('/')) at = top();
    prepend_components(pending, target);
  }
  if (!at.handle) return files::failure("open " + root_);
  return at;
}

error_or<> layer_writer::enter(const std::string& path) {
  if (parent_name_ == path) return {};
  auto found = resolve(path, true);
  if (!found) return tl::unexpected(found.error());
  parent_ = std::move(*found);
  parent_name_ = path;
  return {};
}

/// A later entry replaces an earlier one of the same name, except that two directories merge.
error_or<> layer_writer::make_room(const std::string& name, bool for_directory) {
  struct stat s{};
  if (::fstatat(parent_.handle.number(), name.c_str(), &s, AT_SYMLINK_NOFOLLOW) != 0) return {};
  const auto path = parent_.path + name;
  implied_.erase(path);
  if (for_directory && S_ISDIR(s.st_mode)) return {};
  parent_name_.reset();
  implied_.erase(implied_.lower_bound(path + '/'), implied_.lower_bound(path + static_cast<char>('/' + 1)));
  return net::owned::directory(root_).remove(path);
}

error_or<> layer_writer::write_hard_link(const std::string& target, const std::string& name) {
  auto path = entry_path(target.c_str());
  if (!path) return tl::unexpected(path.error());
  auto [parent, file] = parent_and_name(*path);
  auto from = resolve(parent, false);
  if (!from) return tl::unexpected(from.error());
  if (::linkat(from->handle.number(), file.c_str(), parent_.handle.number(), name.c_str(), 0) != 0)
    return files::failure("link to " + target);
  return {};
}

error_or<> layer_writer::write_plain(archive* from, archive_entry* entry, const std::string& name) {
  const auto* linked = archive_entry_hardlink(entry);
  const auto type = linked ? AE_IFREG : archive_entry_filetype(entry);
  if (auto done = make_room(name, type == AE_IFDIR); !done) return done;
  if ((type == AE_IFCHR || type == AE_IFBLK) && net::process::in_user_namespace()) return {}; // As containerd does.
  const int parent = parent_.handle.number();
  error_or<> done;
  if (linked) {
    done = write_hard_link(linked, name);
  } else if (type == AE_IFDIR) {
    if (::mkdirat(parent, name.c_str(), 0700) != 0 && errno != EEXIST) done = files::failure("create");
    directory_times_.emplace_back(parent_.path + name, entry_time(entry));
  } else if (type == AE_IFLNK) {
    const auto* target = archive_entry_symlink(entry);
    if (::symlinkat(target ? target : "", parent, name.c_str()) != 0) done = files::failure("create");
  } else if (type == AE_IFCHR || type == AE_IFBLK || type == AE_IFIFO) {
    if (::mknodat(parent, name.c_str(), type | 0600, archive_entry_rdev(entry)) != 0) done = files::failure("create");
  } else {
    done = write_regular_file(from, entry, parent, name);
  }
  return done ? set_entry_metadata(entry, parent, name) : done;
}

error_or<> layer_writer::write(archive* from, archive_entry* entry) {
  auto path = entry_path(archive_entry_pathname(entry));
  if (!path) return tl::unexpected(path.error());
  const auto meaning = oci::classify(*path);
  // As under containerd, the root of a container does not take its mode or owner from the image.
  if (path->empty() || meaning.kind == oci::entry_kind::reserved) return {};
  auto done = enter(parent_and_name(*path).first).and_then([&]() -> error_or<> {
    const int parent = parent_.handle.number();
    const auto name = parent_and_name(meaning.path).second;
    if (meaning.kind == oci::entry_kind::plain) return write_plain(from, entry, name);
    // In an overlay, an attribute makes a directory opaque, and the character device 0:0 hides a name.
    const bool marked = meaning.kind == oci::entry_kind::opaque
                            ? ::fsetxattr(parent, opaque_attribute(), "y", 1, 0) == 0
                            : ::mknodat(parent, name.c_str(), S_IFCHR, 0) == 0 || errno == EEXIST;
    return marked ? error_or<>{} : files::failure("create whiteout");
  });
  return done.map_error([&](const error& cause) { return error(fmt::format("unpack \"{}\"", *path), cause); });
}

implied_directories layer_writer::finish() {
  for (auto& [path, time] : directory_times_) {
    const timespec times[] = {time, time};
    if (auto found = files::open_in_root(root_, path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW))
      (void)::futimens(found.number(), times);
  }
  return std::move(implied_);
}

} // namespace troupe::actors::runtime
