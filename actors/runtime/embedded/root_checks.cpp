#include "actors/runtime/embedded/root_checks.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include "net/owned/mounts.hpp"
#include "policies/runtime/mounts.hpp"
#include "policies/runtime/security_check.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <vector>

namespace troupe::actors::runtime {

namespace {

constexpr const char* nested_volumes = "/nested";

/// A sandboxing runtime creates its mounts in a guest.
bool mounts_on_host(const std::string& program) {
  const auto name = std::filesystem::path(program).filename();
  return name == "runc" || name == "crun";
}

/// The layout sets `failure` if it cannot tell whether a path is a link.
policies::oci::mount_layout layout_of_root(const std::string& root, std::string& failure) {
  return {root, [&failure](const std::string& path) {
            std::error_code error;
            auto target = std::filesystem::read_symlink(path, error).string();
            if (const int code = error.value(); code != 0 && code != EINVAL && code != ENOENT && code != ENOTDIR)
              failure = fmt::format("cannot examine {}: {}", path, error.message());
            return target;
          }};
}

/// runc reads these files. It would wait for a pipe or a terminal, and would use entries that are beyond our limit.
error_or<> check_account_files(const policies::oci::mount_layout& mounts) {
  for (const char* name : {"/etc/passwd", "/etc/group"}) {
    const auto found = mounts.resolve(name);
    if (!found) return tl::unexpected(found.error());
    std::error_code missing;
    if (found->host_path.empty() ? found->path != "/dev/null" : std::filesystem::is_fifo(found->host_path, missing))
      return tl::unexpected(fmt::format("{} must be a regular file", name));
    if (const auto size = std::filesystem::file_size(found->host_path, missing); !missing && size > account_file_limit)
      return tl::unexpected(fmt::format("{} must not be larger than {} MiB", name, account_file_limit >> 20));
  }
  return {};
}

error_or<> mount_nested_volumes(const std::string& tree, const api::json::array& entries) {
  std::vector<net::owned::bind_mount> mounts;
  for (const auto& each : entries)
    mounts.push_back({.source = std::string(api::string_at(each, {"source"})),
                      .path = std::string(api::string_at(each, {"destination"}).substr(1)),
                      .options = api::strings_at(each, {"options"})});
  return net::owned::create_mount_tree(tree, mounts).map_error([](const error& cause) {
    return error("cannot mount a nested volume", cause);
  });
}

error_or<> apply_plan(policies::oci::mount_layout::mount_plan plan, api::json::object& spec) {
  for (const auto& [tree, entries] : plan.trees)
    if (auto done = mount_nested_volumes(tree, entries); !done) return done;
  spec["mounts"] = std::move(plan.mounts);
  return {};
}

} // namespace

error_or<> check_system_directories(const std::string& root) {
  for (const char* name : {"/dev", "/proc", "/sys"})
    if (const auto found = std::filesystem::symlink_status(root + name); exists(found) && !is_directory(found))
      return tl::unexpected(fmt::format("{} in the image must be a directory, not a link or a file", name));
  return {};
}

error_or<std::string> mount_destination(const std::string& root, const std::string& path) {
  std::string failure;
  const auto found = layout_of_root(root, failure).resolve(std::filesystem::path(path).lexically_normal().native());
  if (!found || !failure.empty()) return tl::unexpected(found ? failure : found.error().message());
  return found->path;
}

error_or<> secure_mount_points(const std::string& program, const std::string& bundle, api::json::object& spec) {
  std::string failure;
  auto mounts = layout_of_root(bundle + "/rootfs", failure);
  for (const auto& mount : api::list_at(spec, {"mounts"}))
    if (auto done = mounts.add(mount); !done) return done;
  if (auto done = check_account_files(mounts); !done) return done;
  if (!failure.empty()) return tl::unexpected(failure);
  // In a user namespace, the OCI runtime has no privileges on the host.
  if (!mounts_on_host(program) || api::array_at(spec, {"linux", "uidMappings"})) return {};

  return apply_plan(mounts.plan(bundle + nested_volumes), spec);
}

error_or<> contain_nested_volumes(const std::string& program, const std::string& bundle, api::json::object& spec) {
  if (api::string_at(spec, {"linux", "rootfsPropagation"}) != "rshared" || !mounts_on_host(program) ||
      api::array_at(spec, {"linux", "uidMappings"}))
    return {};
  std::string failure;
  auto mounts = layout_of_root(bundle + "/rootfs", failure);
  for (const auto& mount : api::list_at(spec, {"mounts"}))
    if (auto done = mounts.add(mount); !done) return done;
  if (!failure.empty()) return tl::unexpected(failure);
  auto plan = mounts.plan_for_bidirectional(bundle + nested_volumes);
  return plan.trees.empty() ? error_or<>() : apply_plan(std::move(plan), spec);
}

error_or<> release_nested_volumes(const std::string& bundle) {
  return net::owned::directory(bundle + nested_volumes).unmount_content();
}

error_or<> check_device_mounts(const std::string& program, std::uint32_t pid,
                               const policies::oci::container_config& container) {
  constexpr std::size_t bytes_max = std::size_t{16} << 20;
  const auto is_host_device = [](const auto& mount) { return policies::oci::is_at_or_above("/dev", mount.host_path); };
  if (!mounts_on_host(program) || container.secure.privileged || std::ranges::any_of(container.mounts, is_host_device))
    return {};
  const auto mountinfo = files::read(fmt::format("/proc/{}/mountinfo", pid), bytes_max);
  if (!mountinfo || mountinfo->size() >= bytes_max) return tl::unexpected(std::string("cannot read its mount table"));
  if (const auto path = policies::oci::replaced_device_directory(*mountinfo); !path.empty())
    return tl::unexpected(policies::oci::device_directory_error(path));
  return {};
}

} // namespace troupe::actors::runtime
