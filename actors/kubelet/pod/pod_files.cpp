#include "actors/kubelet/pod/pod_files.hpp"
#include "net/owned/directory.hpp"
#include "policies/kubelet/volumes/atomic_layout.hpp"
#include <cerrno>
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

void require(const net::owned::outcome& done) {
  if (!done) throw std::runtime_error(done.error());
}

/// Makes what is missing of a path that containers of any user walk, whatever the umask.
void make_open_directories(const fs::path& path) { require(net::owned::make_directories(path, 0755)); }

/// Every user of every container may write into an emptyDir.
void open_to_all(const std::string& path, std::int64_t group) {
  const auto volume = net::owned::directory(path).self();
  if (!volume) throw std::runtime_error(volume.error());
  if (group >= 0)
    if (auto done = volume->set_owner(-1, group); !done && errno != EPERM) require(done);
  require(volume->set_mode(group < 0 ? 0777 : 02777));
}

/// Makes the top level of a content volume match its files. This also completes an update that a crash interrupted.
void settle_links(const fs::path& root, const volume_files& files) {
  auto wanted = policies::node::linked_names(files);
  const auto current = fs::read_symlink(root / "..data");
  const net::owned::directory volume(root);
  for (auto& entry : fs::directory_iterator(root)) {
    const auto name = entry.path().filename().string();
    if (name == "..data" || name == current || (entry.is_symlink() && wanted.erase(name) > 0)) continue;
    // Other entries are mount points of volumes that a container nests in this one.
    if (name.starts_with("..") || entry.is_symlink() || wanted.contains(name)) (void)volume.remove(name);
  }
  for (auto& name : wanted) fs::create_symlink(fs::path("..data") / name, root / name);
}

void write_new(const fs::path& path, const volume_file& file, std::int64_t group) {
  make_open_directories(path.parent_path());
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
  if (auto complaint = policies::node::host_path_complaint(place.path, place.host_path_type, found); !complaint.empty())
    throw std::runtime_error(complaint);
  if (!found.empty()) return;
  // Without a type a missing path becomes a directory, as container runtimes do.
  if (place.host_path_type == "FileOrCreate") {
    make_open_directories(fs::path(place.path).parent_path());
    write_file(place.path, "", 0644);
  } else {
    make_open_directories(place.path);
  }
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
    auto directory = root / plan->directory;
    make_open_directories(directory);
    for (auto& [path, file] : files) write_new(directory / path, file, group);
    std::error_code ignored;
    auto fresh = root / "..data_tmp";
    fs::remove(fresh, ignored);
    fs::create_symlink(plan->directory, fresh);
    fs::rename(fresh, root / "..data");
  }
  settle_links(root, files);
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
    if (place.kind == volume_kind::content)
      require(net::owned::directory(draft).set_mode(0755));
    else
      open_to_all(draft, group);
    fs::rename(draft, path);
  }
  if (!place.page_size.empty())
    mount_huge_pages(place.path, place.page_size, place.size_limit);
  else if (place.kind == volume_kind::memory)
    mount_tmpfs(place.path, place.size_limit, group < 0 ? "mode=1777" : fmt::format("mode=3777,gid={}", group));
  else if (place.kind == volume_kind::content && place.in_memory)
    mount_tmpfs(place.path, 0);
  if (place.kind == volume_kind::content)
    write_content(place.path, order.files, group, now);
  else if (!place.page_size.empty())
    open_to_all(place.path, group);
}

std::int64_t disk_use(const std::string& directory, std::int64_t enough) {
  constexpr std::int64_t block = 512; // Of st_blocks, whatever the file system's own is.
  struct stat top {};
  if (::lstat(directory.c_str(), &top) != 0) return 0;
  std::int64_t used = top.st_blocks * block;
  std::set<ino_t> linked;
  (void)net::owned::directory(directory).walk([&](const net::owned::entry& e) {
    auto& s = e.self.status();
    if (s.st_nlink <= 1 || S_ISDIR(s.st_mode) || linked.insert(s.st_ino).second) used += s.st_blocks * block;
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

} // namespace troupe::actors::kubelet
