#include "actors/runtime/embedded/confinement.hpp"
#include "actors/runtime/images/layer_stack.hpp"
#include "actors/runtime/interface/embedded.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/netlink/namespace.hpp"
#include "net/owned/directory.hpp"
#include "net/owned/mounts.hpp"
#include "net/process/process.hpp"
#include "policies/runtime/app_armor.hpp"
#include "policies/runtime/mounts.hpp"
#include "policies/runtime/security_check.hpp"
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace oci = policies::oci;

namespace {

constexpr const char* profiles_file = "/sys/kernel/security/apparmor/profiles";

bool is_loaded(std::string_view name) {
  return oci::has_app_armor_profile(files::read(profiles_file).value_or(""), name);
}

/// The first call replaces the profile that an earlier release may have loaded.
error_or<std::string> load_default_app_armor() {
  static std::atomic<bool> replaced = false;
  std::string name(oci::default_app_armor);
  if (replaced && is_loaded(name)) return name;
  auto loaded = net::process::run({.argv = {"apparmor_parser", "-Kr"}, .input = oci::default_app_armor_text()});
  if (!loaded.ok()) return failure(fmt::format("load apparmor profile {}: {}", name, loaded.err));
  replaced = true;
  return name;
}

} // namespace

/// A kernel that does not know the call says so; one that does finds fault with the arguments.
bool knows_recursive_attributes() {
#ifdef SYS_mount_setattr
  return ::syscall(SYS_mount_setattr, -1, "", 0, nullptr, 0) == 0 || errno != ENOSYS;
#else
  return false;
#endif
}

bool has_app_armor() {
  return files::read("/sys/module/apparmor/parameters/enabled", 8).value_or("").starts_with('Y') &&
         files::exists(profiles_file);
}

error_or<std::string> app_armor_for(const oci::security& secure) {
  // Inside a container, the profiles belong to the outer host.
  const bool enabled = has_app_armor();
  const bool can_load = enabled && !std::getenv("container") && !net::process::find_program("apparmor_parser").empty();
  auto name = oci::app_armor_profile_for(secure, enabled, can_load);
  if (!name || name->empty()) return name;
  if (*name == oci::default_app_armor) return load_default_app_armor();
  if (is_loaded(*name)) return name;
  return failure(fmt::format("failed to get container spec opts: failed to generate apparmor spec opts: "
                             "apparmor profile not found {}",
                             *name));
}

std::vector<std::string> thermal_throttle_paths() {
  constexpr const char* cpus = "/sys/devices/system/cpu";
  std::vector<std::string> out;
  for (auto& name : files::names(cpus))
    if (auto path = fmt::format("{}/{}/thermal_throttle", cpus, name); files::exists(path)) out.push_back(path);
  return out;
}

error_or<> check_se_linux(const oci::security& secure) {
  if (!secure.se_linux || !files::exists("/sys/fs/selinux/enforce")) return {};
  return failure(error_code::unsupported, "SELinux options are not supported by the runtime of this node");
}

error_or<> check_propagation(const std::vector<oci::mount_point>& mounts, const std::string& data_dir) {
  for (const auto& each : mounts) {
    if (each.spread == oci::propagation::none || !each.image.empty()) continue;
    std::error_code unresolved;
    const auto path = std::filesystem::weakly_canonical(each.host_path, unresolved).string();
    const auto source = net::owned::mount_of(unresolved ? each.host_path : path);
    auto valid = oci::check_mount_propagation(
        each, {source.mount_point, source.is_shared, source.is_slave, each.host_path.starts_with(data_dir + "/")});
    if (!valid) return valid;
  }
  return {};
}

error_or<> settle_read_only(std::vector<oci::mount_point>& mounts) {
  static const bool known = knows_recursive_attributes();
  for (auto& m : mounts) {
    if (known || m.below == oci::read_only_below::no) continue;
    if (m.below == oci::read_only_below::yes)
      return failure(fmt::format("volume mounted at \"{}\" requested recursive read-only mode, but it is not "
                                 "supported by the runtime",
                                 m.container_path));
    m.below = oci::read_only_below::no;
  }
  return {};
}

using net::process::fd;

namespace {

/// A copy of what is mounted there, with other users; nothing sees it yet. Who makes a mount read-only as another user
/// may not take other limits from it, and runc does, so a copy for that has none.
error_or<fd> mapped_copy(const std::string& path, const std::string& users, bool alone, bool read_only = false) {
  fd tree(::open_tree(AT_FDCWD, path.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE));
  if (!tree) return files::errno_failure("copy the mount of " + path);
  const fd whose(::open(users.c_str(), O_RDONLY | O_CLOEXEC));
  if (!whose) return files::errno_failure("open " + users);
  mount_attr wanted{};
  wanted.attr_set = MOUNT_ATTR_IDMAP;
  wanted.userns_fd = static_cast<std::uint64_t>(whose.number());
  if (alone) wanted.propagation = MS_PRIVATE;
  if (read_only) wanted.attr_clr = MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC;
  if (::mount_setattr(tree.number(), "", AT_EMPTY_PATH | AT_RECURSIVE, &wanted, sizeof wanted) != 0)
    return files::errno_failure(fmt::format("the file system of {} does not support ID-mapped mounts", path));
  return tree;
}

error_or<> mount_mapped(const std::string& from, const std::string& to, const std::string& users, bool alone = true,
                        bool read_only = false) {
  auto tree = mapped_copy(from, users, alone, read_only);
  if (!tree) return tl::unexpected(tree.error());
  if (::move_mount(tree->number(), "", AT_FDCWD, to.c_str(), MOVE_MOUNT_F_EMPTY_PATH) != 0)
    return files::errno_failure("mount " + to);
  return {};
}

error_or<> give_to_user(const net::owned::directory& directory, std::int64_t user) {
  return directory.self().and_then([&](const net::owned::file& found) { return found.set_owner(user, user); });
}

} // namespace

bool can_map_users(const std::string& directory, const std::string& scratch) {
  constexpr std::int64_t any_user = 65536;
  if (!net::netlink::make_namespaces({.user = scratch, .first_user = any_user})) return false;
  const bool can = mapped_copy(directory, scratch, true).has_value();
  (void)net::netlink::unpin(scratch);
  return can;
}

error_or<> let_through(const std::string& run, const std::string& containers, const std::string& container,
                       std::int64_t first_user) {
  const net::owned::directory all(containers);
  for (auto& name : files::names(containers)) // Earlier versions left them open, as the way there was closed.
    if (auto found = all.open(name))
      if (auto done = found->set_mode(0700); !done) return done;
  if (auto done = give_to_user(all.below(container), first_user); !done) return done;
  return all.set_mode(0711).and_then([&] { return net::owned::directory(run).set_mode(0711); });
}

error_or<> mount_mapped_root(const mapped_root& r) {
  if (auto done = give_to_user(net::owned::directory(r.upper), r.first_user); !done) return done;
  overlay_mount overlay{.base = r.scratch, .lowers = {}, .upper = r.upper, .work = r.work, .target = r.root};
  auto mount_all = [&]() -> error_or<> {
    for (std::size_t i = 0; i < r.layers.size(); ++i) {
      auto name = std::to_string(i);
      if (auto done = files::make_directories(r.scratch + "/" + name); !done) return done;
      if (auto done = mount_mapped(r.layers[i], r.scratch + "/" + name, r.users); !done) return done;
      overlay.lowers.push_back(name);
    }
    return mount_overlay(overlay);
  };
  auto out = mount_all();
  const net::owned::directory scratch(r.scratch);
  (void)scratch.unmount_content(); // The overlay has copies of its own.
  (void)scratch.remove_self();
  return out;
}

error_or<> map_mounts(std::vector<oci::mount_point>& mounts, const std::string& directory, const std::string& users) {
  if (auto done = files::make_directories(directory, 0711); !done) return done;
  for (std::size_t i = 0; i < mounts.size(); ++i) {
    auto& m = mounts[i];
    auto to = fmt::format("{}/{}", directory, i);
    struct stat s{};
    if (::stat(m.host_path.c_str(), &s) != 0) return files::errno_failure("stat " + m.host_path);
    auto made = S_ISDIR(s.st_mode) ? files::make_directories(to) : files::write(to, "");
    if (!made) return made;
    if (auto done = mount_mapped(m.host_path, to, users, m.spread == oci::propagation::none, m.read_only); !done)
      return done;
    m.host_path = to;
  }
  return {};
}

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
