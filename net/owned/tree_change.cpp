#include "net/owned/tree_change.hpp"
#include "net/owned/walk.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/varint.hpp"
#include <algorithm>
#include <cerrno>
#include <climits>
#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <memory>
#include <stdexcept>
#include <sys/ioctl.h>
#include <sys/vfs.h>
#include <sys/xattr.h>

namespace troupe::net::owned {

namespace {

constexpr std::size_t attribute_bytes_max = 256 << 10;
constexpr std::array change_numbers{&tree_change::offset,  &tree_change::size,       &tree_change::mode,
                                    &tree_change::user,    &tree_change::group,      &tree_change::device,
                                    &tree_change::seconds, &tree_change::nanoseconds};

void put_sized(std::string& out, std::string_view text) {
  text::put_varint(out, text.size());
  out += text;
}

std::string_view take_prefix(std::string_view& bytes, std::uint64_t size) {
  if (size > bytes.size()) throw std::runtime_error("the stream of changes is truncated");
  const auto prefix = bytes.substr(0, size);
  bytes.remove_prefix(size);
  return prefix;
}

std::uint64_t take_change_number(std::string_view& bytes) {
  if (const auto number = text::take_varint(bytes)) return *number;
  throw std::runtime_error("the stream of changes has a truncated or invalid number");
}

std::string take_sized(std::string_view& bytes) {
  const auto size = take_change_number(bytes);
  return std::string(take_prefix(bytes, size));
}

} // namespace

void encode_change(std::string& out, const tree_change& change) {
  if (change.type == tree_change::kind::none) return;
  out += static_cast<char>(change.type);
  put_sized(out, change.name);
  put_sized(out, change.data);
  for (const auto number : change_numbers)
    text::put_varint(out, static_cast<std::uint64_t>(change.*number));
  if (change.type == tree_change::kind::write) out.append(change.digest.data(), change.digest.size());
  text::put_varint(out, change.attributes.size());
  for (const auto& [name, value] : change.attributes) {
    put_sized(out, name);
    put_sized(out, value);
  }
}

tree_change decode_change(std::string_view& bytes) {
  tree_change change;
  change.type = static_cast<tree_change::kind>(take_prefix(bytes, 1).front());
  if (change.type > tree_change::kind::hard_link) throw std::runtime_error("the stream has an unknown kind of change");
  change.name = take_sized(bytes);
  change.data = take_sized(bytes);
  for (const auto number : change_numbers)
    change.*number = static_cast<std::int64_t>(take_change_number(bytes));
  if (change.type == tree_change::kind::write)
    std::ranges::copy(take_prefix(bytes, change.digest.size()), change.digest.begin());
  for (auto count = take_change_number(bytes); count > 0; --count) {
    const auto name = take_sized(bytes);
    change.attributes[name] = take_sized(bytes);
  }
  return change;
}

tree_digest tree_digest_of(std::string_view bytes) {
  const auto whole = text::sha256(bytes);
  tree_digest digest{};
  std::copy_n(whole.begin(), digest.size(), digest.begin());
  return digest;
}

void require_call(bool success, std::string_view operation, std::string_view path) {
  if (!success) throw std::runtime_error(system_failure(operation, path).value().message());
}

struct stat tree_entry::status() const {
  struct stat result{};
  require_call(::fstat(handle.number(), &result) == 0, "stat", path);
  return result;
}

net::process::fd tree_entry::reopen(int flags) const {
  // _FORTIFY_SOURCE requires a mode, because the flags could include O_CREAT.
  return net::process::fd(::open(path_of_descriptor(handle.number()).c_str(), flags | O_CLOEXEC, 0));
}

bool tree_entry::is_in_place() const {
  struct stat named{};
  const auto opened = status();
  return ::lstat(path.c_str(), &named) == 0 && named.st_dev == opened.st_dev && named.st_ino == opened.st_ino;
}

std::string tree_entry::link_target() const {
  std::string target(PATH_MAX, '\0');
  const auto size = ::readlinkat(handle.number(), "", target.data(), target.size());
  require_call(size >= 0, "read the link", path);
  target.resize(static_cast<std::size_t>(size));
  return target;
}

bool tree_entry::settle(const struct stat& before, std::time_t now) const {
  // Timestamps are coarse, so a second change can get the same one.
  if (before.st_ctim.tv_sec >= now - 1) return false;
  if (!S_ISREG(before.st_mode)) return true;
  struct statfs filesystem{};
  require_call(::fstatfs(handle.number(), &filesystem) == 0, "statfs", path);
  const auto type = static_cast<std::uint32_t>(filesystem.f_type);
  // A write through a mapping updates the timestamps only if the page was clean. These two never clean pages.
  if (type == TMPFS_MAGIC || type == RAMFS_MAGIC) return false;
  if (type != EXT4_SUPER_MAGIC && type != XFS_SUPER_MAGIC) return ::fdatasync(handle.number()) == 0;
  constexpr unsigned write_and_wait = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  return ::sync_file_range(handle.number(), 0, 0, write_and_wait) == 0;
}

bool tree_entry::reflink_to(int target) const {
  // This is FICLONE. Its header, <linux/fs.h>, conflicts with <sys/mount.h>.
  constexpr unsigned long clone_ioctl = _IOW(0x94, 9, int);
  return ::ioctl(target, clone_ioctl, handle.number()) == 0;
}

extended_attributes tree_entry::attributes() const {
  const auto inode = path_of_descriptor(handle.number());
  extended_attributes all;
  auto size = ::listxattr(inode.c_str(), nullptr, 0);
  if (size == 0 || (size < 0 && errno == ENOTSUP)) return all;
  std::string list(64 << 10, '\0'), value = list; // Linux limits both to this size.
  size = ::listxattr(inode.c_str(), list.data(), list.size());
  require_call(size >= 0, "list the extended attributes of", path);
  for (std::size_t at = 0, total = 0; at < static_cast<std::size_t>(size);) {
    const std::string name(list.c_str() + at);
    at += name.size() + 1;
    if (name == "security.selinux") continue;
    const auto length = ::getxattr(inode.c_str(), name.c_str(), value.data(), value.size());
    if (length < 0 && errno == ENODATA) continue;
    require_call(length >= 0, "read an extended attribute of", path);
    total += name.size() + static_cast<std::size_t>(length);
    if (total > attribute_bytes_max) throw std::runtime_error(path + " has more than 256 KiB of extended attributes");
    all[name] = value.substr(0, static_cast<std::size_t>(length));
  }
  return all;
}

std::vector<std::string> tree_entry::names(std::int64_t& bytes_left) const {
  const auto close = [](DIR* opened) { ::closedir(opened); };
  const std::unique_ptr<DIR, decltype(close)> stream(::opendir(path_of_descriptor(handle.number()).c_str()), close);
  require_call(stream != nullptr, "list", path);
  std::vector<std::string> all;
  for (;;) {
    errno = 0;
    const auto* found = ::readdir(stream.get());
    if (!found) break;
    const std::string_view name = found->d_name;
    if (name == "." || name == "..") continue;
    bytes_left -= static_cast<std::int64_t>(sizeof(std::string) + name.size());
    if (bytes_left < 0) throw std::runtime_error(path + " has too many entries to copy within the memory budget");
    all.emplace_back(name);
  }
  require_call(errno == 0 || errno == ENOENT, "list", path);
  std::ranges::sort(all, std::greater<>());
  return all;
}

tree_entry tree_entry::child(const std::string& name) const {
  if (!is_strictly_below(name) || name.find('/') != name.npos)
    throw std::runtime_error(fmt::format("\"{}\" is not a valid file name", name));
  tree_entry found{{}, fmt::format("{}/{}", path, name)};
  found.handle = open_below(handle.number(), name, O_PATH, false);
  if (!found.handle && errno == EXDEV) throw std::runtime_error(found.path + " is a mount point; unmount it");
  require_call(found.handle || errno == ENOENT, "open", found.path);
  return found;
}

tree_entry open_tree(const std::string& path) {
  tree_entry root{{}, path};
  root.handle.reset(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  require_call(static_cast<bool>(root.handle), "open", path);
  return root;
}

std::string read_range(int descriptor, std::int64_t offset, std::int64_t size, std::string_view path) {
  std::string data(static_cast<std::size_t>(size), '\0');
  std::int64_t done = 0;
  while (done < size) {
    const auto count = ::pread(descriptor, data.data() + done, static_cast<std::size_t>(size - done), offset + done);
    if (count == 0) break;
    require_call(count > 0 || errno == EINTR, "read", path);
    if (count > 0) done += count;
  }
  data.resize(static_cast<std::size_t>(done));
  return data;
}

} // namespace troupe::net::owned
