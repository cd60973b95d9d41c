#include "actors/runtime/embedded/root_checks.hpp"
#include "policies/runtime/mount_layout.hpp"
#include "policies/runtime/mounts.hpp"
#include "policies/runtime/security_check.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::runtime {

files::outcome check_system_directories(const std::string& root) {
  for (const char* name : {"/dev", "/proc", "/sys"})
    if (const auto found = std::filesystem::symlink_status(root + name); exists(found) && !is_directory(found))
      return tl::unexpected(fmt::format("{} in the image must be a directory, not a link or a file", name));
  return {};
}

files::outcome check_mount_points(const std::string& root, const api::json::object& spec) {
  std::error_code ignored;
  policies::oci::mount_layout mounts(
      root, [&](const std::string& path) { return std::filesystem::read_symlink(path, ignored).string(); });
  for (const auto& mount : api::list_at(spec, {"mounts"}))
    if (auto done = mounts.add(mount); !done) return done;
  // runc reads these files, and would wait for a pipe or a terminal.
  for (const char* name : {"/etc/passwd", "/etc/group"}) {
    const auto found = mounts.resolve(name);
    if (!found) return tl::unexpected(found.error());
    if (found->host_path.empty() ? found->path != "/dev/null" : std::filesystem::is_fifo(found->host_path, ignored))
      return tl::unexpected(fmt::format("{} must be a regular file", name));
  }
  return {};
}

files::outcome check_device_mounts(const std::string& program, std::uint32_t pid,
                                   const policies::oci::container_config& container) {
  constexpr std::size_t bytes_max = std::size_t{16} << 20;
  const auto is_host_device = [](const auto& mount) { return policies::oci::is_at_or_above("/dev", mount.host_path); };
  // A sandboxing runtime has no such mounts on the host.
  const auto name = std::filesystem::path(program).filename();
  if ((name != "runc" && name != "crun") || container.secure.privileged ||
      std::ranges::any_of(container.mounts, is_host_device))
    return {};
  const auto mountinfo = files::read(fmt::format("/proc/{}/mountinfo", pid), bytes_max);
  if (!mountinfo || mountinfo->size() >= bytes_max) return tl::unexpected(std::string("cannot read its mount table"));
  if (const auto path = policies::oci::replaced_device_directory(*mountinfo); !path.empty())
    return tl::unexpected(policies::oci::device_directory_error(path));
  return {};
}

} // namespace troupe::actors::runtime
