#include "actors/kubelet/pod/pod_files.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include "net/process/fd.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include "policies/kubelet/volumes/volume_usage.hpp"
#include "policies/text/error.hpp"
#include "storage/files/replace.hpp"
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <iterator>
#include <set>
#include <sstream>
#include <stdexcept>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::kubelet {

namespace fs = std::filesystem;
using policies::node::volume_file;
using policies::node::volume_files;
using policies::node::volume_kind;

namespace {

/// With fsGroup, the kubelet adds these permissions to the files of a read-only volume.
constexpr std::uint32_t group_readable = 0440;

[[noreturn]] void fail(std::string_view what, std::string_view path) {
  throw std::runtime_error(fmt::format("{} {}: {}", what, path, std::strerror(errno)));
}

/// Reads what the last write left; a missing link means that there was none.
std::optional<volume_files> present_files(const fs::path& root) {
  std::error_code ignored;
  auto data = root / "..data";
  if (!fs::exists(data, ignored)) return std::nullopt;
  volume_files out;
  for (auto& entry : fs::recursive_directory_iterator(data / "", ignored)) {
    if (!entry.is_regular_file(ignored)) continue;
    std::ifstream in(entry.path(), std::ios::binary);
    struct stat st {};
    if (::stat(entry.path().c_str(), &st) != 0) continue;
    out[fs::relative(entry.path(), data, ignored).string()] = {
      std::string(std::istreambuf_iterator<char>(in), {}), static_cast<std::uint32_t>(st.st_mode & 0777)};
  }
  return out;
}

void require(const error_or<>& done) {
  if (!done) throw std::runtime_error(done.error().message());
}

/// The kubelet checks a pod's volumes again after a boot, so they need no sync.
void commit_draft(const fs::path& draft, const fs::path& path) {
  require(storage::files::with_message(storage::files::commit(draft, path, storage::files::durability::process_crash)));
}

/// Makes what is missing of a path that containers of any user walk, whatever the umask.
void make_open_directories(const fs::path& path, std::int64_t group = -1) {
  require(net::owned::make_directories(path, group < 0 ? 0755 : 02755));
}

/// Every user of every container may write into an emptyDir.
void open_to_all(const std::string& path, std::int64_t group) {
  const auto volume = net::owned::directory(path).self();
  if (!volume) throw std::runtime_error(volume.error().message());
  if (group >= 0)
    if (auto done = volume->set_owner(-1, group); !done && errno != EPERM) require(done);
  require(volume->set_mode(group < 0 ? 0777 : 02777));
}

void write_new(const fs::path& path, const volume_file& file, std::int64_t group) {
  make_open_directories(path.parent_path(), group);
  const net::process::fd out(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!out) fail("open", path.string());
  for (std::string_view rest = file.bytes; !rest.empty();) {
    const auto n = ::write(out.number(), rest.data(), rest.size());
    if (n < 0 && errno != EINTR) fail("write", path.string());
    if (n > 0) rest.remove_prefix(static_cast<std::size_t>(n));
  }
  if (::fchown(out.number(), static_cast<uid_t>(file.owner), static_cast<gid_t>(group)) != 0 && errno != EPERM)
    fail("chown", path.string());
  if (::fchmod(out.number(), group >= 0 ? file.mode | group_readable : file.mode) != 0) fail("chmod", path.string());
}

/// Keeps the inode of `to`, and so the mounts on it.
void copy_in_place(const fs::path& from, const fs::path& to) {
  struct stat source{};
  if (::stat(from.c_str(), &source) != 0) fail("stat", from.string());
  const auto bytes = text_of_file(from);
  if (fs::exists(to) && text_of_file(to) == bytes) return;
  write_new(to, {bytes, source.st_mode & 0777U, source.st_uid}, -1);
  const auto file = net::owned::directory(to.parent_path()).open(to.filename().string());
  require(file.and_then([&](const auto& opened) { return opened.set_owner(-1, source.st_gid); }));
}

/// Makes `directory` show "..data/<path>" of the volume, with one link for each entry. Entries that are not links lead
/// to mount points, so they stay. This also completes an update that a crash interrupted.
void settle_links(const fs::path& root, const fs::path& path, const fs::path& directory) {
  const auto data = root / "..data" / path;
  for (const auto& entry : fs::directory_iterator(directory)) {
    const auto name = entry.path().filename();
    if (path.empty() && name.string().starts_with("..")) continue;
    if (entry.is_symlink()) {
      if (!fs::exists(data / name)) fs::remove(entry);
    } else if (entry.is_directory()) {
      settle_links(root, path / name, entry);
    } else if (fs::is_regular_file(data / name)) {
      copy_in_place(data / name, entry);
    } else if (entry.file_size() > 0) {
      fs::resize_file(entry, 0);
    }
  }
  if (!fs::is_directory(data)) return;
  for (const auto& entry : fs::directory_iterator(data))
    if (const auto link = directory / entry.path().filename(); !fs::exists(fs::symlink_status(link)))
      fs::create_symlink(entry.path().lexically_relative(root / path), link);
}

void remove_old_versions(const fs::path& root) {
  std::error_code before_first_write;
  const auto current = fs::read_symlink(root / "..data", before_first_write);
  for (const auto& entry : fs::directory_iterator(root, before_first_write))
    if (const auto name = entry.path().filename().string();
        name.starts_with("..") && name != "..data" && name != current)
      require(net::owned::directory(root).remove(name));
}

/// The fsGroup of a volume, or -1.
std::int64_t inherited_group(const fs::path& root) {
  struct stat status{};
  if (::stat(root.c_str(), &status) != 0) fail("stat", root.string());
  return (status.st_mode & S_ISGID) != 0 ? std::int64_t{status.st_gid} : -1;
}

/// Replaces a link into "..data" with a file or directory that shows the same, without a gap for readers.
void replace_link(const fs::path& root, const fs::path& path) {
  const auto draft = root / "..draft";
  remove_old_versions(root);
  if (fs::is_directory(root / path)) {
    make_open_directories(draft, inherited_group(root));
    settle_links(root, path, draft);
  } else {
    copy_in_place(root / path, draft);
  }
  if (::renameat2(AT_FDCWD, draft.c_str(), AT_FDCWD, (root / path).c_str(), RENAME_EXCHANGE) != 0) {
    fs::remove(root / path); // Some file systems cannot exchange names.
    commit_draft(draft, root / path);
  }
  fs::remove(draft);
}

void make_host_path(const policies::node::volume_place& place) {
  std::error_code ignored;
  auto type_of = [&]() -> std::string {
    auto s = fs::status(place.path, ignored);
    if (fs::is_directory(s)) return "Directory";
    if (fs::is_regular_file(s)) return "File";
    if (fs::is_socket(s)) return "Socket";
    if (fs::is_character_file(s)) return "CharDevice";
    if (fs::is_block_file(s)) return "BlockDevice";
    return "";
  };
  auto found = type_of();
  if (auto valid = policies::node::check_host_path_type(place.path, place.host_path_type, found); !valid)
    throw std::runtime_error(valid.error().message());
  if (!found.empty()) return;
  // Without a type a missing path becomes a directory, as container runtimes do.
  if (place.host_path_type == "FileOrCreate") {
    make_open_directories(fs::path(place.path).parent_path());
    write_file(place.path, "", 0644);
  } else {
    make_open_directories(place.path);
  }
}

constexpr std::size_t env_file_max = std::size_t{1024} * 1024; ///< of a container's variables the kernel takes less

std::optional<std::string> text_in_volume(const std::string& root, const std::string& path) {
  auto fail = [&](std::string_view why) -> std::runtime_error {
    return std::runtime_error(fmt::format("cannot read environment variable file \"{}\": {}", path, why));
  };
  // Without O_NONBLOCK, a pod that holds a lease on the file could stall the read.
  const auto file = runtime::files::open_in_root(root, path, O_RDONLY | O_NONBLOCK);
  if (!file && (errno == ENOENT || errno == ENOTDIR)) return std::nullopt;
  if (!file) throw fail(errno == ENODEV ? "it is not a regular file" : std::strerror(errno));
  std::string out(env_file_max + 1, '\0');
  std::size_t size = 0;
  ssize_t n = 0;
  while (size < out.size() && (n = ::read(file.number(), out.data() + size, out.size() - size)) > 0)
    size += static_cast<std::size_t>(n);
  if (n < 0) throw fail(std::strerror(errno));
  if (size > env_file_max) throw fail("it is larger than 1 MiB");
  return out.substr(0, size);
}

} // namespace

void write_file(const std::string& path, const std::string& bytes, std::uint32_t mode) {
  fs::create_directories(fs::path(path).parent_path());
  // The file is truncated last, so that running containers never read an empty /etc/hosts while another one starts.
  int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, mode);
  if (fd < 0) fail("open", path);
  const auto size = static_cast<ssize_t>(bytes.size());
  const bool written = ::write(fd, bytes.data(), bytes.size()) == size && ::ftruncate(fd, size) == 0;
  ::fchmod(fd, mode);
  ::close(fd);
  if (!written) fail("write", path);
}

void write_content(const std::string& root_path, const volume_files& files, std::int64_t group, api::time_point now) {
  fs::path root(root_path);
  auto present = present_files(root);
  auto wanted = files;
  for (auto& [path, file] : wanted) { // Compare bytes and modes as they will be on disk.
    if (group >= 0) file.mode |= group_readable;
    file.owner = -1;
  }
  auto plan = policies::node::plan_atomic_write(present.value_or(volume_files{}), wanted, !present, now);
  if (plan) {
    remove_old_versions(root); // A write that keeps failing must not fill the volume.
    auto directory = root / plan->directory;
    make_open_directories(directory, group);
    for (auto& [path, file] : files) write_new(directory / path, file, group);
    std::error_code ignored;
    auto fresh = root / "..data_tmp";
    fs::remove(fresh, ignored);
    fs::create_symlink(plan->directory, fresh);
    commit_draft(fresh, root / "..data");
  }
  settle_links(root, {}, root);
  remove_old_versions(root);
}

void create_content_mount_point(const std::string& root, const std::string& path, bool is_directory) {
  if (auto valid = policies::node::check_content_path(path); !valid)
    throw std::runtime_error("cannot create a nested mount point: " + valid.error().message());
  if (!fs::exists(root)) throw std::runtime_error("the pod has terminated");
  // A mount behind a link would land in the current version of the files, which the next update deletes.
  fs::path prefix;
  for (const auto& name : fs::path(path))
    if (prefix /= name; fs::is_symlink(root / prefix)) replace_link(root, prefix);
  const auto target = root / prefix;
  if (fs::exists(target)) return;
  make_open_directories(is_directory ? target : target.parent_path(), inherited_group(root));
  if (!is_directory) write_file(target, "", 0644);
}

void make_volume(const volume_order& order, std::int64_t group, api::time_point now) {
  auto& place = order.place;
  if (place.kind == volume_kind::claimed) return; // Its plugin has seen to it.
  if (place.kind == volume_kind::image) return;   // The runtime sees to it.
  if (place.kind == volume_kind::host_path) return make_host_path(place);
  std::error_code ignored;
  if (!fs::exists(place.path, ignored)) {
    // The directory gets its name last, so that a crash cannot leave a volume with the wrong mode.
    const fs::path path(place.path), draft = path.parent_path() / (".new-" + path.filename().string());
    fs::create_directories(draft);
    open_to_all(draft, group);
    commit_draft(draft, path);
  }
  // An earlier release may have written the files to disk, where running containers use them.
  const bool needs_tmpfs = place.in_memory && !fs::exists(place.path + "/..data");
  if (!place.page_size.empty())
    mount_huge_pages(place.path, place.page_size, place.size_limit);
  else if (place.kind == volume_kind::memory || needs_tmpfs)
    mount_tmpfs(place.path, place.size_limit, group < 0 ? "mode=1777" : fmt::format("mode=3777,gid={}", group));
  if (place.kind == volume_kind::content)
    write_content(place.path, order.files, group, now);
  else if (!place.page_size.empty())
    open_to_all(place.path, group);
}

std::int64_t disk_use(const std::string& directory, std::int64_t enough, bool counts_inodes) {
  constexpr std::int64_t block = 512; // Of st_blocks, whatever the file system's own is.
  struct stat top {};
  if (::lstat(directory.c_str(), &top) != 0) return 0;
  std::int64_t used = counts_inodes ? 1 : top.st_blocks * block;
  std::set<ino_t> linked;
  (void)net::owned::directory(directory).walk([&](const net::owned::entry& e) {
    auto& s = e.self.status();
    if (s.st_nlink <= 1 || S_ISDIR(s.st_mode) || linked.insert(s.st_ino).second)
      used += counts_inodes ? 1 : s.st_blocks * block;
    return used <= enough;
  });
  return used;
}

std::string writable_layer(std::uint32_t process) {
  std::ifstream mounts(fmt::format("/proc/{}/mounts", process));
  for (std::string line; std::getline(mounts, line);) {
    std::istringstream fields(line);
    std::string source, path, type, options;
    fields >> source >> path >> type >> options;
    if (path != "/" || type != "overlay") continue;
    constexpr std::string_view name = "upperdir=";
    auto begin = options.find(name);
    if (begin == std::string::npos) return {};
    begin += name.size();
    return options.substr(begin, options.find(',', begin) - begin);
  }
  return {};
}

policies::node::env_file_texts read_env_files(const env_file_places& places) {
  policies::node::env_file_texts out;
  std::size_t total = 0;
  for (auto& [file, root] : places) {
    const auto& content = out[file] = text_in_volume(root, file.path);
    total += content ? content->size() : 0;
    if (total > 4 * env_file_max)
      throw std::runtime_error("the container's environment variable files are larger than 4 MiB in total");
  }
  return out;
}

} // namespace troupe::actors::kubelet
