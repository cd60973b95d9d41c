#include "actors/kubelet/standard_directory.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/mounts.hpp"
#include <array>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/mount.h>

namespace troupe::actors::kubelet {

namespace fs = std::filesystem;

namespace {

constexpr std::array standard_entries{"pods",           "plugins",       "plugins_registry",
                                      "device-plugins", "pod-resources", "pods-api"};

/// These exist even without pods, if Kubernetes' kubelet or a Troupe node keeps its data here.
constexpr std::array other_kubelet_files{"config.yaml", "cpu_manager_state", "cluster.json"};

/// The mount table would also list the hidden mounts that a node of a local cluster inherits from the machine.
bool is_mounted_at(const fs::path& path) {
  struct statx status{};
  return ::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW | AT_STATX_DONT_SYNC, 0, &status) == 0 &&
         (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

} // namespace

bool standard_directory::owns(const std::string& name) const {
  std::error_code missing;
  return fs::equivalent(fs::path(path_) / name, fs::path(data_dir_) / name, missing);
}

error_or<> standard_directory::check_unused(const std::string& name) const {
  const auto target = fs::path(path_) / name;
  // A node whose data directory was deleted has left its mount behind.
  if (struct stat status{}; ::lstat(target.c_str(), &status) == 0 && status.st_nlink == 0)
    if (auto done = net::owned::directory(path_).unmount(name); !done) return done;
  if (fs::is_symlink(target) || is_mounted_at(target))
    return tl::unexpected(target.string() + " is in use by another node or kubelet");
  if (!fs::exists(target)) return {};
  // A driver whose manifest was adapted only in part can be serving in plugins/. Other sockets have had no client.
  for (const auto& entry : fs::recursive_directory_iterator(target))
    if (is_mounted_at(entry) || (!entry.is_directory() && (!entry.is_socket() || name == "plugins")))
      return failure(fmt::format("{} belongs to another program; move it away", entry.path().string()));
  return {};
}

error_or<> standard_directory::bind(const std::string& name) const {
  const auto source = fs::path(data_dir_) / name, target = fs::path(path_) / name;
  for (const auto& path : {source, target})
    if (auto made = net::owned::make_directories(path, name == "device-plugins" ? 0750 : 0755); !made) return made;
  // Existing pods may have created these directories as hostPath volumes, and need them at their next restart.
  for (const auto& entry : fs::recursive_directory_iterator(target))
    if (entry.is_directory())
      if (auto made = net::owned::make_directories(source / entry.path().lexically_relative(target), 0755); !made)
        return made;
  if (::mount(source.c_str(), target.c_str(), nullptr, MS_BIND | MS_REC, nullptr) != 0)
    return runtime::files::errno_failure("mount " + target.string());
  return {};
}

error_or<> standard_directory::claim() const try {
  std::vector<std::string> missing;
  for (const auto* name : standard_entries)
    if (!owns(name)) missing.emplace_back(name);
  std::error_code absent;
  if (missing.empty() || fs::equivalent(path_, data_dir_, absent)) return {};
  if (!net::owned::is_on_shared_mount(fs::weakly_canonical(data_dir_ + "/pods")))
    return tl::unexpected(data_dir_ + " is not on a shared mount; run 'mount --make-rshared /' before the node starts");
  if (auto made = net::owned::make_directories(path_, 0755); !made) return made;
  for (const auto* name : other_kubelet_files)
    if (fs::exists(fs::path(path_) / name))
      return failure(fmt::format("{}/{} belongs to another kubelet", path_, name));
  // Two nodes of one host can start at the same time.
  const net::process::fd lock(::open((path_ + "/.troupe-lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock || ::flock(lock.number(), LOCK_EX) != 0) return runtime::files::errno_failure("lock " + path_);
  for (const auto& name : missing)
    if (auto unused = check_unused(name); !unused) return unused;
  for (const auto& name : missing)
    if (auto bound = bind(name); !bound) return bound;
  return {};
} catch (const fs::filesystem_error& error) {
  return failure(error.what());
}

bool standard_directory::has_pods_of_another_node() const {
  std::error_code absent;
  return fs::equivalent(path_, data_dir_, absent) && fs::exists(path_ + "/.troupe-lock", absent) &&
         is_mounted_at(path_ + "/pods");
}

error_or<> standard_directory::release() const try {
  std::error_code absent;
  if (fs::equivalent(path_, data_dir_, absent)) return {};
  for (const auto* name : standard_entries)
    if (owns(name) && is_mounted_at(fs::path(path_) / name))
      if (auto done = net::owned::directory(path_).unmount(name); !done) return done;
  return {};
} catch (const fs::filesystem_error& error) {
  return failure(error.what());
}

error_or<> standard_directory::unmount_pod(std::string_view uid) const {
  return owns("pods") ? net::owned::directory(path_ + "/pods").unmount(uid) : error_or<>();
}

std::string standard_directory::socket_directory(const std::string& name) const {
  constexpr std::size_t data_dir_max = 40; // A socket's path has at most 107 bytes, so 49 remain for its name.
  return fmt::format("{}/{}", data_dir_.size() > data_dir_max && owns(name) ? path_ : data_dir_, name);
}

std::string standard_directory::path_for_plugin(const std::string& path, std::string_view endpoint) const {
  if (endpoint.starts_with("unix://")) endpoint.remove_prefix(std::string_view("unix://").size());
  const bool is_standard = endpoint.starts_with(path_ + "/") && !endpoint.starts_with(data_dir_ + "/") && owns("pods");
  return is_standard && path.starts_with(data_dir_ + "/") ? path_ + path.substr(data_dir_.size()) : path;
}

} // namespace troupe::actors::kubelet
