#include "actors/runtime/embedded/confinement.hpp"
#include "actors/runtime/interface/embedded.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/mounts.hpp"
#include "net/process/process.hpp"
#include "policies/runtime/app_armor.hpp"
#include "policies/runtime/mounts.hpp"
#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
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

} // namespace troupe::actors::runtime
