#include "net/owned/tree_copy.hpp"
#include "net/owned/walk.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <fmt/format.h>
#include <stdexcept>
#include <sys/xattr.h>

namespace troupe::net::owned {

namespace {

constexpr std::int64_t tree_block_bytes = 256 << 10;
constexpr std::size_t map_node_bytes = 96;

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

} // namespace

tree_reader::tree_reader(const std::string& path, std::size_t table_bytes)
    : root_(open_tree(path)), table_bytes_(table_bytes) {}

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
  // An exact pass does not wait for the disk.
  if (record && mode_ == copy_mode::live && entry.settle(status, started_)) record->version = version;
  if (!S_ISREG(status.st_mode)) {
    auto change = metadata(tree_change::kind::special, entry, status);
    change.name = name;
    if (S_ISLNK(status.st_mode)) change.data = entry.link_target();
    return change;
  }
  file_ = {std::move(entry), status, std::move(before.blocks), record};
  return change_with_status(file_.previous.empty() ? tree_change::kind::create : tree_change::kind::patch, name,
                            status);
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
  if (!file_.entry.reflink_to(target)) return;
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

error_or<copy_totals> tree_copy::run(copy_mode mode, const observer& proceed) {
  try {
    if (!writer_) {
      reader_ = std::make_unique<tree_reader>(from_, table_bytes_);
      require_call(::mkdir(to_.c_str(), 0700) == 0 || errno == EEXIST, "create", to_);
      writer_ = std::make_unique<tree_writer>(to_, false, table_bytes_);
    }
    for (reader_->start(mode); !reader_->done();) {
      const auto change = reader_->next();
      writer_->apply(change);
      if (change.type == tree_change::kind::create) reader_->try_reflink(writer_->descriptor());
      if (proceed && !proceed(reader_->totals())) throw std::runtime_error("the copy of " + from_ + " was stopped");
    }
    if (!reader_->is_in_place()) throw std::runtime_error(from_ + " was moved or deleted during the copy");
    return reader_->totals();
  } catch (const std::runtime_error& error) {
    reader_.reset();
    writer_.reset();
    return failure(std::string(error.what()));
  }
}

error_or<> tree_copy::sync() {
  if (!writer_) return tl::unexpected(to_ + " is not a complete copy");
  try {
    writer_->sync();
    return {};
  } catch (const std::runtime_error& error) {
    return failure(std::string(error.what()));
  }
}

} // namespace troupe::net::owned
