#include "actors/runtime/embedded/cgroups.hpp"
#include "actors/runtime/embedded/machine.hpp"
#include "actors/runtime/interface/embedded.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/cni/config.hpp"
#include "net/process/process.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/resource.h>
#include <sys/vfs.h>
#include <unistd.h>

namespace troupe::actors::runtime {

namespace {

void check_programs(const embedded_config& config, std::vector<condition>& out) {
  for (auto [program, package] : {std::pair{"runc", "runc"}, {"conmon", "conmon"}, {"nft", "nftables"}})
    if (net::process::find_program(program).empty())
      out.push_back({"MissingProgram", fmt::format("{} is not installed (Debian package {})", program, package), true});
  if (config.external_network) return;
  for (auto* plugin : {"bridge", "host-local", "portmap"})
    if (net::cni::find_plugin(config.cni_path, plugin).empty())
      out.push_back(
          {"MissingProgram",
           fmt::format("the CNI plugin {} was not found in {} (Debian package containernetworking-plugins)", plugin,
                       config.cni_path),
           true});
}

void check_rights(std::vector<condition>& out) {
  if (::geteuid() != 0) {
    out.push_back(
        {"NoRoot", "the embedded runtime needs root; without it use --runtime hollow, which runs no containers", true});
    return;
  }
  auto limits = machine_limits();
  auto has = [&](std::string_view name) {
    return std::find(limits.capabilities.begin(), limits.capabilities.end(), name) != limits.capabilities.end();
  };
  for (auto* needed : {"CAP_SYS_ADMIN", "CAP_NET_ADMIN", "CAP_MKNOD"})
    if (!has(needed))
      out.push_back({"NoCapability",
                     fmt::format("this process lacks {}, which is required to start containers; if it runs in a "
                                 "container, add --privileged",
                                 needed),
                     true});
  if (!has("CAP_SYS_RESOURCE"))
    out.push_back({"NoCapSysResource",
                   fmt::format("this process lacks CAP_SYS_RESOURCE: the OOM score of containers is never set below {}",
                               limits.oom_score_min), false});
  rlimit files{};
  constexpr rlim_t files_wanted = 4096;
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_max < files_wanted)
    out.push_back({"FewFiles",
                   fmt::format("the limit of open files is {}, which restricts the number of pods; raise it with "
                               "'ulimit -n' or LimitNOFILE",
                               files.rlim_max),
                   false});
}

} // namespace

std::vector<condition> probe_machine(const embedded_config& config) {
  std::vector<condition> out;
  check_rights(out);
  check_programs(config, out);
  if (auto subnet = net::cni::parse_pod_cidrs(config.pod_cidr); !subnet)
    out.push_back({"BadSubnet", subnet.error().message(), true});
  bool v2 = cgroups().version() == policies::oci::cgroup_version::v2;
  if (!v2 && !files::exists("/sys/fs/cgroup/memory"))
    out.push_back({"NoCgroups", "no cgroups are mounted at /sys/fs/cgroup", true});
  if (!cgroups().usable())
    out.push_back({"NoCgroupDelegation",
                   "no cgroup is delegated to this user namespace: limits are not enforced, and usage is not measured",
                   false});
  // The nearest directory that exists: the data directory itself may be still to be made.
  auto path = config.data_dir;
  while (path.size() > 1 && !files::exists(path)) path.erase(std::max<std::size_t>(path.rfind('/'), 1));
  struct statfs s {};
  if (::statfs(path.c_str(), &s) == 0 && s.f_type == OVERLAYFS_SUPER_MAGIC)
    out.push_back({"OverlayOnOverlay",
                   fmt::format("{} is on an overlay file system, which cannot hold the writable layers of containers: "
                               "choose another --data-dir",
                               config.data_dir),
                   true});
  return out;
}

} // namespace troupe::actors::runtime
