#include "net/owned/directory.hpp"
#include "net/owned/walk.hpp"
#include <cerrno>
#include <fcntl.h>
#include <fmt/format.h>

namespace troupe::net::owned {

using net::process::fd;

namespace {

std::string last_name(std::string_view path) { return std::string(path.substr(path.rfind('/') + 1)); }

bool is_filesystem_root(int descriptor) {
  struct stat own{}, root{};
  return ::fstat(descriptor, &own) != 0 || ::stat("/", &root) != 0 ||
         (own.st_dev == root.st_dev && own.st_ino == root.st_ino);
}

} // namespace

bool is_strictly_below(std::string_view path) noexcept {
  if (path.find('\0') != path.npos) return false;
  for (;;) {
    const auto end = path.find('/');
    const auto name = path.substr(0, end);
    if (name.empty() || name == "." || name == "..") return false;
    if (end == path.npos) return true;
    path.remove_prefix(end + 1);
  }
}

file::file(fd handle, std::string name) : handle_(std::move(handle)), name_(std::move(name)) {
  ::fstat(handle_.number(), &status_);
}

error_or<> file::set_mode(unsigned mode) const {
  if (S_ISLNK(status_.st_mode)) return {};
  // fchmod rejects descriptors that were opened with O_PATH.
  if (::chmod(path_of_descriptor(handle_.number()).c_str(), mode) != 0) return system_failure("chmod", name_);
  return {};
}

error_or<> file::set_owner(std::int64_t user, std::int64_t group) const {
  if (::fchownat(handle_.number(), "", static_cast<uid_t>(user), static_cast<gid_t>(group), AT_EMPTY_PATH) != 0)
    return system_failure("chown", name_);
  return {};
}

directory::directory(std::string root) : path_(std::move(root)), error_(EINVAL) {
  if (path_.empty()) return;
  fd opened(::open(path_.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!opened)
    error_ = errno;
  else if (!is_filesystem_root(opened.number()))
    handle_ = std::move(opened), error_ = 0;
}

directory::directory(fd handle, std::string path, int error)
    : handle_(std::move(handle)), path_(std::move(path)), error_(handle_ ? 0 : error) {}

tl::unexpected<error> directory::not_open() const {
  if (error_ == EINVAL) return failure(fmt::format("\"{}\" is not a path that Troupe may change", path_));
  errno = error_;
  return system_failure("open", path_);
}

directory directory::below(std::string_view path) const {
  auto whole = fmt::format("{}/{}", path_, path);
  if (!is_strictly_below(path)) return {fd(), std::move(whole), EINVAL};
  if (!handle_) return {fd(), std::move(whole), error_};
  auto opened = open_below(handle_.number(), std::string(path), O_PATH | O_DIRECTORY, true);
  const int reason = errno;
  return {std::move(opened), std::move(whole), reason};
}

directory directory::parent_of(std::string_view path) const {
  if (!is_strictly_below(path)) return below(path);
  if (auto slash = path.rfind('/'); slash != path.npos) return below(path.substr(0, slash));
  if (!handle_) return {fd(), path_, error_};
  fd copy(::fcntl(handle_.number(), F_DUPFD_CLOEXEC, 0));
  const int reason = errno;
  return {std::move(copy), path_, reason};
}

error_or<file> directory::open(std::string_view path) const {
  const auto parent = parent_of(path);
  if (!parent.handle_) return parent.not_open();
  auto whole = fmt::format("{}/{}", path_, path);
  auto opened = open_below(parent.handle_.number(), last_name(path), O_PATH, true);
  if (!opened) return system_failure("open", whole);
  return file(std::move(opened), std::move(whole));
}

error_or<file> directory::self() const {
  if (!handle_) return not_open();
  fd copy(::fcntl(handle_.number(), F_DUPFD_CLOEXEC, 0));
  if (!copy) return system_failure("open", path_);
  return file(std::move(copy), path_);
}

error_or<> directory::set_mode(unsigned mode) const {
  return self().and_then([&](const file& found) { return found.set_mode(mode); });
}

error_or<> directory::set_mode(std::string_view path, unsigned mode) const {
  return open(path).and_then([&](const file& found) { return found.set_mode(mode); });
}

error_or<> directory::walk(const std::function<bool(const entry&)>& visit) const {
  if (!handle_) return not_open();
  return walker(path_).run(handle_.number(), visit);
}

error_or<> directory::remove_content() const {
  walker tree(path_);
  error_or<> removed;
  auto walked = tree.run(handle_.number(), [&](const entry& e) {
    const int flags = S_ISDIR(e.self.status().st_mode) ? AT_REMOVEDIR : 0;
    if (::unlinkat(e.parent, e.name.c_str(), flags) == 0 || errno == ENOENT || !removed) return true;
    const int reason = errno;
    const auto path = tree.describe(e.name);
    errno = reason;
    removed = system_failure("remove", path);
    return true;
  });
  if (!tree.skipped_mount().empty())
    return failure(fmt::format("remove {}: {} is a mount point", path_, tree.skipped_mount()));
  return walked ? removed : walked;
}

error_or<> directory::remove(std::string_view path) const {
  const auto parent = parent_of(path);
  if (!parent.handle_) return parent.error_ == ENOENT ? error_or<>() : parent.not_open();
  const auto name = last_name(path), whole = fmt::format("{}/{}", path_, path);
  const int base = parent.handle_.number();
  auto opened = open_below(base, name, O_PATH | O_DIRECTORY, false);
  const bool is_directory = static_cast<bool>(opened);
  if (!is_directory && errno == EXDEV) return failure(fmt::format("remove {}: it is a mount point", whole));
  if (is_directory)
    if (auto emptied = directory(std::move(opened), whole, 0).remove_content(); !emptied) return emptied;
  if (::unlinkat(base, name.c_str(), is_directory ? AT_REMOVEDIR : 0) != 0 && errno != ENOENT)
    return system_failure("remove", whole);
  return {};
}

error_or<> directory::remove_self() const {
  // A trailing slash is what remains of "parent/" + id when the ID is empty.
  if (error_ == EINVAL || !is_strictly_below(last_name(path_))) return directory(fd(), path_, EINVAL).not_open();
  if (!handle_) return error_ == ENOENT ? error_or<>() : not_open();
  struct stat status{};
  if (::lstat(path_.c_str(), &status) == 0 && S_ISLNK(status.st_mode))
    return ::unlink(path_.c_str()) == 0 ? error_or<>() : system_failure("remove", path_);
  if (auto emptied = remove_content(); !emptied) return emptied;
  if (::rmdir(path_.c_str()) != 0 && errno != ENOENT && errno != EBUSY) return system_failure("remove", path_);
  return {};
}

error_or<> make_directories(const std::string& path, unsigned mode) {
  // mkdir locks the parent even if the directory exists, so existing ancestors are skipped.
  auto existing = path.size();
  while (existing > 0 && ::access(path.substr(0, existing).c_str(), F_OK) != 0) {
    const auto slash = path.rfind('/', existing - 1);
    existing = slash == path.npos ? 0 : slash;
  }
  for (auto at = existing + 1; at <= path.size(); ++at) {
    if (at < path.size() && path[at] != '/') continue;
    const auto part = path.substr(0, at);
    if (::mkdir(part.c_str(), mode) != 0) {
      if (errno == EEXIST) continue;
      return system_failure("create directory", path);
    }
    const fd created(::open(part.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!created || ::fchmod(created.number(), mode) != 0) return system_failure("create directory", path);
  }
  return {};
}

} // namespace troupe::net::owned
