#include "net/owned/tree_reader.hpp"
#include <algorithm>
#include <cerrno>
#include <climits>
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <stdexcept>
#include <sys/ioctl.h>
#include <sys/vfs.h>

namespace troupe::net::owned {

namespace {

constexpr std::int64_t tree_block_bytes = 256 << 10;
constexpr std::size_t map_node_bytes = 96;
/// FICLONE. Its header, <linux/fs.h>, conflicts with <sys/mount.h>.
constexpr unsigned long clone_ioctl = _IOW(0x94, 9, int);

/// A process can set a file's modification time, but not its change time.
tree_digest inode_version(const struct stat& s) {
  return tree_digest_of(fmt::format("{} {} {} {}.{} {}.{}", s.st_dev, s.st_ino, s.st_size, s.st_ctim.tv_sec,
                                    s.st_ctim.tv_nsec, s.st_mtim.tv_sec, s.st_mtim.tv_nsec));
}

tree_change change_with_status(tree_change::kind type, const std::string& name, const struct stat& status) {
  return {.type = type,
          .name = name,
          .size = status.st_size,
          .mode = status.st_mode,
          .user = status.st_uid,
          .group = status.st_gid,
          .device = static_cast<std::int64_t>(status.st_rdev),
          .seconds = status.st_mtim.tv_sec,
          .nanoseconds = status.st_mtim.tv_nsec};
}

std::string symlink_target(const tree_entry& link) {
  std::string target(PATH_MAX, '\0');
  const auto size = ::readlinkat(link.handle.number(), "", target.data(), target.size());
  require_call(size >= 0, "read the link", link.path);
  target.resize(static_cast<std::size_t>(size));
  return target;
}

} // namespace

tree_reader::tree_reader(const std::string& path, std::size_t table_bytes)
    : root_(open_tree(path)), table_bytes_(table_bytes) {
  struct statfs filesystem{};
  require_call(::fstatfs(root_.handle.number(), &filesystem) == 0, "statfs", path);
  filesystem_ = filesystem.f_type;
}

void tree_reader::start(copy_mode mode, std::time_t now) {
  if (!done()) throw std::runtime_error("the previous pass has not finished");
  mode_ = mode;
  started_ = now;
  starting_ = true;
  totals_ = {};
  previous_ = std::exchange(current_, {});
  first_links_.clear();
  index_bytes_ = link_bytes_ = 0;
}

bool tree_reader::is_in_place() const {
  struct stat named{};
  const auto opened = root_.status();
  return ::lstat(root_.path.c_str(), &named) == 0 && named.st_dev == opened.st_dev && named.st_ino == opened.st_ino;
}

tree_change tree_reader::next() {
  if (done()) return {};
  if (std::exchange(starting_, false)) return enter({root_.reopen(O_PATH), root_.path}, "");
  if (file_.entry.handle) return read_block();
  auto& top = levels_.back();
  if (top.names.empty()) {
    auto change = metadata(tree_change::kind::leave, top.entry, top.status);
    levels_.pop_back();
    return change;
  }
  const auto name = std::move(top.names.back());
  top.names.pop_back();
  return visit(name);
}

tree_change tree_reader::enter(tree_entry entry, const std::string& name) {
  if (levels_.size() == tree_depth_max)
    throw std::runtime_error(fmt::format("{} has more than {} levels of directories", root_.path, tree_depth_max));
  const auto status = entry.status();
  auto bytes_left = levels_.empty() ? static_cast<std::int64_t>(table_bytes_) : levels_.back().name_bytes_left;
  auto names = entry.names(bytes_left);
  levels_.push_back({std::move(entry), status, bytes_left, std::move(names)});
  return {.type = tree_change::kind::enter, .name = name};
}

tree_change tree_reader::visit(const std::string& name) {
  auto entry = levels_.back().entry.child(name);
  if (!entry.handle) {
    tolerate_change(entry.path);
    return {};
  }
  const auto status = entry.status();
  if (S_ISDIR(status.st_mode)) return enter(std::move(entry), name);
  ++totals_.files;
  const std::pair inode(status.st_dev, status.st_ino);
  if (const auto first = first_links_.find(inode); first != first_links_.end())
    return {.type = tree_change::kind::hard_link, .name = name, .data = first->second};
  const auto key = tree_digest_of(entry.path), version = inode_version(status);
  copied_file before;
  if (auto known = previous_.extract(key)) before = std::move(known.mapped());
  if (S_ISREG(status.st_mode) && before.version != version) {
    // Without O_NONBLOCK, a process that holds a lease on the file could stall the pass.
    auto opened = entry.reopen(O_RDONLY | O_NONBLOCK);
    if (!opened && errno == EWOULDBLOCK && mode_ == copy_mode::live) return {};
    require_call(static_cast<bool>(opened), "open", entry.path);
    entry.handle = std::move(opened);
  }
  if (status.st_nlink > 1) {
    const auto& path = first_links_[inode] = entry.path.substr(root_.path.size() + 1);
    link_bytes_ += map_node_bytes + path.size();
    if (link_bytes_ > table_bytes_)
      throw std::runtime_error(root_.path + " has too many hard links to copy within the memory budget");
  }
  if (before.version == version) {
    if (S_ISREG(status.st_mode)) totals_.bytes += status.st_size;
    if (reserve_index(map_node_bytes + before.blocks.size() * sizeof(block))) current_[key] = std::move(before);
    return change_with_status(tree_change::kind::keep, name, status);
  }
  auto* record = reserve_index(map_node_bytes) ? &current_[key] : nullptr;
  if (record && detects_next_change(entry, status)) record->version = version;
  if (!S_ISREG(status.st_mode)) {
    auto change = metadata(tree_change::kind::special, entry, status);
    change.name = name;
    if (S_ISLNK(status.st_mode)) change.data = symlink_target(entry);
    return change;
  }
  file_ = {std::move(entry), status, std::move(before.blocks), record};
  return change_with_status(file_.previous.empty() ? tree_change::kind::create : tree_change::kind::patch, name,
                            status);
}

bool tree_reader::detects_next_change(const tree_entry& entry, const struct stat& status) const {
  // Timestamps are coarse, so a second change can get the same one. An exact pass does not wait for the disk.
  if (mode_ == copy_mode::exact || status.st_ctim.tv_sec >= started_ - 1) return false;
  if (!S_ISREG(status.st_mode)) return true;
  // A write through a mapping updates the timestamps only if the page was clean. These two never clean pages.
  if (filesystem_ == TMPFS_MAGIC || filesystem_ == RAMFS_MAGIC) return false;
  if (filesystem_ != EXT4_SUPER_MAGIC && filesystem_ != XFS_SUPER_MAGIC) return ::fdatasync(entry.handle.number()) == 0;
  constexpr unsigned write_and_wait = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  return ::sync_file_range(entry.handle.number(), 0, 0, write_and_wait) == 0;
}

tree_change tree_reader::read_block() {
  const std::int64_t size = file_.status.st_size, offset = file_.offset;
  if (offset >= size) {
    auto change = metadata(tree_change::kind::close, file_.entry, file_.status);
    file_ = open_file();
    return change;
  }
  const int descriptor = file_.entry.handle.number();
  const auto seek = [&](int whence) {
    const std::int64_t found = ::lseek(descriptor, offset, whence);
    require_call(found >= 0 || errno == ENXIO, "seek in", file_.entry.path);
    return found < 0 ? size : std::min(found, size);
  };
  const auto advance = [&](tree_change::kind type, std::int64_t end) {
    totals_.bytes += end - offset;
    file_.offset = end;
    return tree_change{.type = type, .offset = offset, .size = end - offset};
  };
  if (offset >= file_.extent_end) {
    if (const auto start = seek(SEEK_DATA); start > offset) return advance(tree_change::kind::hole, start);
    file_.extent_end = std::max(seek(SEEK_HOLE), offset + 1);
  }
  const auto wanted = std::min(file_.extent_end - offset, tree_block_bytes - offset % tree_block_bytes);
  auto data = read_range(descriptor, offset, wanted, file_.entry.path);
  if (data.empty()) {
    tolerate_change(file_.entry.path);
    return advance(tree_change::kind::hole, size);
  }
  auto change = advance(tree_change::kind::write, offset + std::ssize(data));
  change.digest = tree_digest_of(data);
  if (file_.record && size > tree_block_bytes && reserve_index(sizeof(block)))
    file_.record->blocks.push_back({offset, change.digest});
  const auto known = std::ranges::lower_bound(file_.previous, offset, {}, &block::offset);
  if (known != file_.previous.end() && known->offset == offset && known->digest == change.digest) return {};
  totals_.copied_bytes += change.size;
  change.data = std::move(data);
  return change;
}

void tree_reader::try_reflink(int target) {
  if (::ioctl(target, clone_ioctl, file_.entry.handle.number()) != 0) return;
  // The file may have grown since its size was read.
  require_call(::ftruncate(target, file_.status.st_size) == 0, "resize the copy of", file_.entry.path);
  file_.offset = file_.status.st_size;
  totals_.bytes += file_.offset;
}

tree_change tree_reader::metadata(tree_change::kind type, const tree_entry& entry, const struct stat& status) const {
  auto change = change_with_status(type, "", status);
  change.attributes = entry.attributes();
  if (inode_version(entry.status()) != inode_version(status)) tolerate_change(entry.path);
  return change;
}

void tree_reader::tolerate_change(const std::string& path) const {
  if (mode_ == copy_mode::exact) throw std::runtime_error(path + " changed during the copy; stop its writers");
}

bool tree_reader::reserve_index(std::size_t bytes) {
  if (index_bytes_ + bytes > table_bytes_) return false;
  index_bytes_ += bytes;
  return true;
}

} // namespace troupe::net::owned
