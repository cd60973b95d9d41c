#include "actors/runtime/embedded/crun_defaults.hpp"
#include "actors/runtime/embedded/device_filter.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/runtime/crun.hpp"
#include <fmt/format.h>

namespace troupe::actors::runtime {

namespace {

error_or<> close_cgroup_directory(std::uint32_t pid) {
  constexpr unsigned open_to_all = 01777;
  const auto top = net::owned::directory(fmt::format("/proc/{}/root/sys", pid)).below("fs/cgroup").self();
  if (!top) return tl::unexpected(top.error());
  return (top->status().st_mode & ALLPERMS) == open_to_all ? top->set_mode(0755) : error_or<>();
}

} // namespace

error_or<> undo_crun_defaults(const std::string& bundle, std::uint32_t pid) {
  namespace oci = policies::oci;
  const auto document = api::parse_stored(files::read(bundle + "/config.json").value_or(""));
  const auto* spec = document.if_object();
  if (!spec) return failure(fmt::format("cannot read {}/config.json", bundle));
  const bool is_v2 = files::exists("/sys/fs/cgroup/cgroup.controllers");
  if (oci::denies_console(*spec)) {
    const auto cgroup =
        fmt::format("/sys/fs/cgroup{}{}", is_v2 ? "" : "/devices", api::string_at(*spec, {"linux", "cgroupsPath"}));
    if (auto done = deny_character_device(cgroup, oci::console_major, oci::console_minor); !done) return done;
  }
  return !is_v2 && oci::shows_own_cgroup_mount(*spec) ? close_cgroup_directory(pid) : error_or<>();
}

} // namespace troupe::actors::runtime
