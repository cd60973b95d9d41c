#include "actors/kubelet/pod/pod_files.hpp"
#include "net/owned/directory.hpp"
#include "policies/kubelet/volumes/volume_usage.hpp"
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <linux/openat2.h>
#include <sstream>
#include <stdexcept>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace troupe::actors::kubelet {

namespace fs = std::filesystem;

namespace {

using descriptor = net::process::fd;

int open_beneath(int root, const std::string& path) {
  open_how how{};
  how.flags = O_PATH | O_CLOEXEC;
  how.resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS;
  return static_cast<int>(::syscall(SYS_openat2, root, path.c_str(), &how, sizeof how));
}

/// Opens a path below `root`. Directories that are missing are made with the root's own mode, so that whoever may write
/// to the volume may write there. No link leads out of the root.
int open_or_make(int root, const std::string& path) {
  int fd = open_beneath(root, path);
  if (fd >= 0 || errno != ENOENT) return fd;
  struct stat like {};
  if (::fstat(root, &like) != 0) return -1;
  std::string done;
  std::istringstream parts(path);
  for (std::string part; std::getline(parts, part, '/');) {
    if (part.empty() || part == ".") continue;
    auto next = done.empty() ? part : done + "/" + part;
    descriptor there(open_beneath(root, next));
    if (!there) {
      if (errno != ENOENT) return -1;
      descriptor parent(done.empty() ? ::dup(root) : open_beneath(root, done));
      if (!parent || (::mkdirat(parent.number(), part.c_str(), 0700) != 0 && errno != EEXIST)) return -1;
      descriptor made(::openat(parent.number(), part.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
      if (!made || ::fchmod(made.number(), like.st_mode & 07777) != 0) return -1;
    }
    done = next;
  }
  return open_beneath(root, path);
}

std::string resolved_path(int fd) {
  std::error_code ignored;
  return fs::read_symlink(fmt::format("/proc/self/fd/{}", fd), ignored).string();
}

/// Binds what the descriptor stands for to `pin`; false where the process must not mount.
bool bind(int fd, const std::string& pins, const std::string& name) {
  const auto pin = pins + "/" + name;
  // The volume may have responded only after the pod was deleted.
  if (!fs::exists(fs::path(pins).parent_path())) throw std::runtime_error("the pod has terminated");
  // The mount of an earlier attempt goes first: creating the pin would otherwise truncate the file in the volume.
  if (auto done = net::owned::directory(pins).unmount(name); !done) throw std::runtime_error(done.error().message());
  fs::remove(pin); // The subPath may have changed between a file and a directory.
  struct stat st {};
  if (::fstat(fd, &st) != 0) return false;
  if (S_ISDIR(st.st_mode))
    fs::create_directories(pin);
  else
    write_file(pin, "", 0644);
  auto source = fmt::format("/proc/self/fd/{}", fd);
  if (::mount(source.c_str(), pin.c_str(), nullptr, MS_BIND | MS_REC, nullptr) == 0) return true;
  if (errno == EPERM || errno == EACCES) return false;
  throw std::runtime_error(fmt::format("bind {}: {}", pin, std::strerror(errno)));
}

/// Each tmpfs or hugetlbfs has its own device number. Reading the mount table for every volume would be quadratic.
bool is_mount_point(const std::string& path) {
  struct stat directory{}, parent{};
  return ::stat(path.c_str(), &directory) == 0 && ::stat((path + "/..").c_str(), &parent) == 0 &&
         directory.st_dev != parent.st_dev;
}

/// Returns the path to open below the volume.
std::string path_in_volume(const policies::node::planned_mount& m) {
  const fs::path root(m.mount.host_path);
  // The top level of a content volume may hold mount points instead of its files.
  if (m.has_content && fs::exists(root / "..data" / m.sub_path) && !policies::node::clean_path(m.sub_path).empty())
    return "..data/" + m.sub_path;
  return m.sub_path;
}

/// The kernel rejects every absolute link, but one that leads into the same volume is valid.
int open_sub_path(int root, const policies::node::planned_mount& m) {
  const int fd = open_or_make(root, path_in_volume(m));
  if (fd >= 0 || errno != EXDEV) return fd;
  return open_or_make(root, fs::relative(fs::path(m.mount.host_path) / m.sub_path, m.mount.host_path));
}

} // namespace

void mount_tmpfs(const std::string& path, std::int64_t size_limit, const std::string& root) {
  if (is_mount_point(path)) return;
  auto options = size_limit > 0 ? fmt::format("{},size={}", root, size_limit) : root;
  // Kernels before 6.4 do not know how to keep it from the swap.
  for (auto& o : {options + ",noswap", options})
    if (::mount("tmpfs", path.c_str(), "tmpfs", MS_NOSUID | MS_NODEV | MS_NOATIME, o.c_str()) == 0) return;
  throw std::runtime_error(fmt::format("mount of tmpfs at {}: {}", path, std::strerror(errno)));
}

void bind_directory(const std::string& source, const std::string& target) {
  fs::create_directories(target);
  if (fs::equivalent(source, target)) return;
  // If the source was replaced, a mount on top of the old one would propagate to the old directory.
  const fs::path path(target);
  if (auto done = net::owned::directory(path.parent_path()).unmount(path.filename().string()); !done)
    throw std::runtime_error(done.error().message());
  if (::mount(source.c_str(), target.c_str(), nullptr, MS_BIND, nullptr) == 0) return;
  throw std::runtime_error(fmt::format("bind {}: {}", target, std::strerror(errno)));
}

void mount_huge_pages(const std::string& path, const std::string& page_size, std::int64_t size_limit) {
  if (is_mount_point(path)) return;
  auto options = "mode=0777,pagesize=" + page_size.substr(0, page_size.size() - 1); // The kernel says "2M".
  if (size_limit > 0) options += fmt::format(",size={}", size_limit);
  if (::mount("hugetlbfs", path.c_str(), "hugetlbfs", MS_NOSUID | MS_NODEV | MS_NOATIME, options.c_str()) != 0)
    throw std::runtime_error(fmt::format("mount of huge pages at {}: {}", path, std::strerror(errno)));
}

mount_resolution resolve_mounts(const std::vector<policies::node::planned_mount>& mounts, const std::string& pins) {
  resolved_mounts out;
  std::size_t number = 0;
  for (auto& m : mounts) {
    out.push_back(m.mount);
    ++number;
    if (m.sub_path.empty()) continue;
    descriptor root(::open(m.mount.host_path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (!root) throw std::runtime_error(fmt::format("open {}: {}", m.mount.host_path, std::strerror(errno)));
    descriptor target(open_sub_path(root.number(), m));
    if (!target)
      throw std::runtime_error(fmt::format("failed to prepare subPath for volumeMount of \"{}\": {}",
                                           m.mount.container_path,
                                           errno == EXDEV ? "a link leads out of the volume" : std::strerror(errno)));
    auto name = std::to_string(number - 1);
    const bool pinned = !pins.empty() && bind(target.number(), pins, name);
    // With this link, a backup notices that the subPath was replaced while the container runs.
    if (const auto link = pins + "/" + name + ".source"; pinned && !m.has_content) {
      fs::remove(link);
      fs::create_symlink(fs::path(m.mount.host_path) / m.sub_path, link);
    }
    out.back().host_path = pinned ? pins + "/" + name : resolved_path(target.number());
  }
  std::vector<content_mount_point> points;
  for (const auto& nested : policies::node::nested_mounts(mounts))
    if (const auto& source = out[nested.inner].host_path; mounts[nested.outer].sub_path.empty())
      points.push_back({out[nested.outer].host_path, nested.path, source.empty() || fs::is_directory(source)});
  const auto canonical = [](const auto& path) { return fs::weakly_canonical(path).string(); };
  return {policies::node::without_redundant_mounts(out, canonical), std::move(points)};
}

} // namespace troupe::actors::kubelet
