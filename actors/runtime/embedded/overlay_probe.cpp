#include "actors/runtime/embedded/overlay_probe.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include "net/process/user_namespace.hpp"
#include "policies/runtime/overlay_support.hpp"
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <sched.h>
#include <spdlog/spdlog.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace {

using policies::oci::overlay_failure;
using policies::oci::overlay_step;

/// Changes the mount namespace and the working directory of the calling thread.
std::optional<overlay_failure> try_overlay_in(const std::string& scratch) {
  if (::unshare(CLONE_NEWNS) != 0 || ::chdir(scratch.c_str()) != 0) return {{overlay_step::prepare, errno}};
  for (const char* name : {"lower", "lower/replaced", "upper", "work", "merged"})
    if (::mkdir(name, 0700) != 0) return {{overlay_step::prepare, errno}};
  if (::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0) return {{overlay_step::prepare, errno}};
  const auto mount_with = [](const std::string& more) {
    const auto options =
        "lowerdir=lower,upperdir=upper,workdir=work" + more + (net::process::in_user_namespace() ? ",userxattr" : "");
    return ::mount("overlay", "merged", "overlay", 0, options.c_str()) == 0;
  };
  // Without "volatile", which needs Linux 5.10, the unmount would sync the whole disk.
  if (!mount_with(",volatile") && !mount_with("")) return {{overlay_step::mount, errno}};
  // The kernel mounts some file systems that lack whiteouts or extended attributes. These calls need both.
  if (::rmdir("merged/replaced") != 0 || ::mkdir("merged/replaced", 0700) != 0)
    return {{overlay_step::replace_directory, errno}};
  return std::nullopt;
}

bool is_nearly_full(const std::string& directory) {
  constexpr std::uint64_t bytes_min = std::uint64_t{4} << 20;
  struct statvfs space{};
  return ::statvfs(directory.c_str(), &space) == 0 && space.f_blocks > 0 && space.f_bavail * space.f_frsize < bytes_min;
}

std::optional<overlay_failure> try_overlay_below(const std::string& parent) {
  auto scratch = parent + "/.overlay-test-XXXXXX";
  if (!::mkdtemp(scratch.data())) return {{overlay_step::prepare, errno}};
  auto failed = std::async(std::launch::async, try_overlay_in, scratch).get();
  // The kernel's own tests of the file system also write, and it treats their failure as a missing feature.
  if (failed && is_nearly_full(scratch)) failed->error_number = ENOSPC;
  if (const auto removed = net::owned::directory(scratch).remove_self(); !removed)
    spdlog::warn("runtime: overlay_test_not_removed error={:?}", removed.error().message());
  return failed;
}

} // namespace

std::optional<condition> probe_overlays(const std::string& directory) {
  std::filesystem::path existing = directory;
  struct stat status{};
  while (::stat(existing.c_str(), &status) != 0 && existing.has_relative_path())
    existing = existing.parent_path();
  // The node repeats its checks every minute, and must not write to an idle disk.
  static std::atomic<dev_t> suitable_device{0};
  if (status.st_dev == suitable_device) return std::nullopt;
  const auto failed = try_overlay_below(existing);
  if (!failed) {
    suitable_device = status.st_dev;
    return std::nullopt;
  }
  if (policies::oci::is_fault_of_file_system(*failed))
    return condition{"NoOverlays", policies::oci::unsuitable_file_system_message(existing.native(), *failed), true};
  spdlog::warn("runtime: overlay_test_incomplete error={:?}", policies::oci::describe(*failed));
  return std::nullopt;
}

} // namespace troupe::actors::runtime
