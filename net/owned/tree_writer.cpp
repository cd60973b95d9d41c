#include "net/owned/tree_writer.hpp"
#include "net/owned/walk.hpp"
#include "policies/text/strings.hpp"
#include <cerrno>
#include <fcntl.h>
#include <stdexcept>
#include <sys/xattr.h>

namespace troupe::net::owned {

namespace {

/// Bounds the duration of one sync. A small file costs the disk more than its size.
constexpr std::size_t unverified_bytes_max = 64 << 20, range_cost_bytes = 32 << 10;

void require_order(bool valid) {
  if (!valid) throw std::runtime_error("the stream of changes is out of order");
}

void verify_metadata(const tree_entry& entry, const tree_change& wanted) {
  if (!entry.handle) throw std::runtime_error(entry.path + " is missing from the copy");
  const auto found = entry.status();
  if (found.st_mode != wanted.mode || found.st_uid != wanted.user || found.st_gid != wanted.group ||
      (S_ISREG(found.st_mode) && found.st_size != wanted.size))
    throw std::runtime_error(entry.path + " does not have the owner, mode or size of the original");
}

/// The owner comes first, because changing it clears the setuid bit and file capabilities.
void set_metadata(const tree_entry& entry, const tree_change& wanted) {
  // This path leads to the inode itself, even if that is a symbolic link.
  const auto inode = path_of_descriptor(entry.handle.number());
  const auto before = entry.status();
  if (before.st_uid != wanted.user || before.st_gid != wanted.group)
    require_call(::fchownat(entry.handle.number(), "", static_cast<uid_t>(wanted.user),
                            static_cast<gid_t>(wanted.group), AT_EMPTY_PATH) == 0,
                 "chown", entry.path);
  if (const auto existing = entry.attributes(); existing != wanted.attributes) {
    for (const auto& each : existing)
      require_call(::removexattr(inode.c_str(), each.first.c_str()) == 0 || errno == ENODATA,
                   "remove an extended attribute of", entry.path);
    for (const auto& [name, value] : wanted.attributes)
      require_call(::setxattr(inode.c_str(), name.c_str(), value.data(), value.size(), 0) == 0,
                   "set an extended attribute of", entry.path);
  }
  if (!S_ISLNK(before.st_mode) && entry.status().st_mode != wanted.mode)
    require_call(::chmod(inode.c_str(), static_cast<mode_t>(wanted.mode & 07777)) == 0, "chmod", entry.path);
  const std::array<timespec, 2> times{{{0, UTIME_OMIT}, {wanted.seconds, wanted.nanoseconds}}};
  if (before.st_mtim.tv_sec != wanted.seconds || before.st_mtim.tv_nsec != wanted.nanoseconds)
    require_call(::utimensat(AT_FDCWD, inode.c_str(), times.data(), 0) == 0, "set the time of", entry.path);
  verify_metadata(entry, wanted);
}

} // namespace

tree_writer::tree_writer(const std::string& path, bool verify, std::size_t table_bytes)
    : root_(open_tree(path)), table_bytes_(table_bytes), verify_(verify) {
  if (const auto usable = directory(path).self(); !usable) throw std::runtime_error(usable.error().message());
}

void tree_writer::apply(const tree_change& change) {
  if (change.type == tree_change::kind::none) return;
  done_ = false;
  if (levels_.empty()) {
    require_order(change.type == tree_change::kind::enter && change.name.empty());
    return push({root_.reopen(O_PATH), root_.path});
  }
  if (file_.handle) return apply_to_file(change);
  if (change.type == tree_change::kind::leave) return leave(change);
  for (auto& names = levels_.back().names; !names.empty() && names.back() <= change.name; names.pop_back())
    if (names.back() != change.name) remove(names.back());
  apply_to_entry(change);
}

void tree_writer::push(tree_entry entry) {
  require_order(levels_.size() < tree_depth_max);
  auto bytes_left = levels_.empty() ? static_cast<std::int64_t>(table_bytes_) : levels_.back().name_bytes_left;
  auto names = entry.names(bytes_left);
  levels_.push_back({std::move(entry), bytes_left, std::move(names)});
}

void tree_writer::leave(const tree_change& change) {
  for (const auto& name : levels_.back().names)
    remove(name);
  set_metadata(levels_.back().entry, change);
  levels_.pop_back();
  if (levels_.empty() && verify_) sync();
  done_ = levels_.empty();
}

void tree_writer::apply_to_entry(const tree_change& change) {
  using kind = tree_change::kind;
  auto entry = levels_.back().entry.child(change.name);
  if (change.type == kind::keep) return verify_metadata(entry, change);
  const auto mode = entry.handle ? entry.status().st_mode : 0;
  patching_ = change.type == kind::patch;
  if (patching_ && !S_ISREG(mode)) throw std::runtime_error(entry.path + " is missing from the copy");
  if (!patching_ && !(change.type == kind::enter && S_ISDIR(mode))) entry = replace(entry, change);
  if (change.type == kind::enter) return push(std::move(entry));
  if (change.type == kind::special) return set_metadata(entry, change);
  if (change.type == kind::hard_link) return;
  file_ = {entry.reopen(O_WRONLY), entry.path};
  require_call(file_.handle && ::ftruncate(descriptor(), change.size) == 0, "write", file_.path);
}

tree_entry tree_writer::replace(const tree_entry& existing, const tree_change& change) {
  using kind = tree_change::kind;
  if (existing.handle) remove(change.name);
  const int parent = levels_.back().entry.handle.number();
  const auto* name = change.name.c_str();
  const auto check = [&](int result) { require_call(result == 0, "create", existing.path); };
  if (change.type == kind::enter) {
    check(::mkdirat(parent, name, 0700));
  } else if (change.type == kind::create) {
    check(::mknodat(parent, name, S_IFREG | 0600, 0));
  } else if (change.type == kind::hard_link) {
    const auto first = resolve(change.data);
    check(::linkat(AT_FDCWD, path_of_descriptor(first.handle.number()).c_str(), parent, name, AT_SYMLINK_FOLLOW));
  } else {
    require_order(change.type == kind::special);
    const auto type = static_cast<mode_t>(change.mode & S_IFMT);
    check(S_ISLNK(type) ? ::symlinkat(change.data.c_str(), parent, name)
                        : ::mknodat(parent, name, type | 0600, static_cast<dev_t>(change.device)));
  }
  return levels_.back().entry.child(change.name);
}

void tree_writer::apply_to_file(const tree_change& change) {
  if (change.type == tree_change::kind::close) return set_metadata(std::exchange(file_, {}), change);
  if (change.type == tree_change::kind::hole) {
    constexpr int punch = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    return require_call(!patching_ || ::fallocate(descriptor(), punch, change.offset, change.size) == 0,
                        "punch a hole in", file_.path);
  }
  require_order(change.type == tree_change::kind::write);
  for (std::size_t written = 0; written < change.data.size();) {
    const auto count = ::pwrite(descriptor(), change.data.data() + written, change.data.size() - written,
                                change.offset + static_cast<std::int64_t>(written));
    require_call(count > 0 || (count < 0 && errno == EINTR), "write", file_.path);
    if (count > 0) written += static_cast<std::size_t>(count);
  }
  if (!verify_) return;
  unverified_.push_back(
      {file_.path.substr(root_.path.size() + 1), change.offset, std::ssize(change.data), change.digest});
  unverified_bytes_ += change.data.size() + file_.path.size() + range_cost_bytes;
  if (unverified_bytes_ >= unverified_bytes_max) sync();
}

void tree_writer::sync() {
  require_call(::syncfs(root_.handle.number()) == 0, "sync", root_.path);
  tree_entry opened;
  for (const auto& range : std::exchange(unverified_, {})) {
    if (range.path != opened.path) {
      const auto found = resolve(range.path);
      require_order(S_ISREG(found.status().st_mode));
      opened = {found.reopen(O_RDONLY), range.path};
      require_call(static_cast<bool>(opened.handle), "open", found.path);
      // The comparison must read the disk, not the page cache.
      ::posix_fadvise(opened.handle.number(), 0, 0, POSIX_FADV_DONTNEED);
    }
    if (tree_digest_of(read_range(opened.handle.number(), range.offset, range.size, range.path)) != range.digest)
      throw std::runtime_error("the copy of " + range.path + " differs from the original; check the disk");
  }
  unverified_bytes_ = 0;
}

void tree_writer::remove(const std::string& name) const {
  const auto& parent = levels_.back().entry;
  if (const auto removed = directory(path_of_descriptor(parent.handle.number())).remove(name); !removed)
    throw std::runtime_error("in " + parent.path + ": " + removed.error().message());
}

/// Opens one name at a time, because the path may be longer than PATH_MAX.
tree_entry tree_writer::resolve(std::string_view path) const {
  tree_entry entry{root_.reopen(O_PATH), root_.path};
  for (const auto& name : text::split(path, '/')) {
    entry = entry.child(std::string(name));
    if (!entry.handle) throw std::runtime_error(entry.path + " is missing from the copy");
  }
  return entry;
}

} // namespace troupe::net::owned
