#include "tools/local_cluster/extra_mounts.hpp"
#include "net/owned/directory.hpp"
#include "net/process/error_text.hpp"
#include "tools/local_cluster/node.hpp"
#include "tools/options/command_error.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>

namespace troupe::tools::local_cluster {

namespace {

/// Nodes share the machine's root file system. If the mount point is missing, a directory of the node replaces its
/// nearest existing parent, and gets a bind mount for each of the parent's entries.
constexpr const char* create_mount_point = R"sh(set -e; umask 022
source=$1 target=$(readlink -m "$2") replacement=$3
[ ! -e "$target" ] || exit 0
create_like() { if [ -d "$1" ]; then mkdir -p "$2"; else mkdir -p "${2%/*}"; : >>"$2"; fi; }
case $target in /run/* | /var/log/*) replacement= ;; esac
[ -n "$replacement" ] || { create_like "$source" "$target"; exit; }
parent=$target stage=/run/troupe-mount-point
until [ -d "$parent/" ]; do parent=${parent%/*}; done
mkdir -p "$replacement" $stage
chmod --reference="$parent/" "$replacement"
mount --make-rprivate /
mount --bind --make-unbindable "$replacement" $stage
for entry in "$parent"/* "$parent"/.[!.]*; do
  copy=$stage/${entry##*/}
  if [ -L "$entry" ]; then ln -sfT -- "$(readlink "$entry")" "$copy"
  elif [ -e "$entry" ]; then create_like "$entry" "$copy"; mount --rbind "$entry" "$copy" || [ ! -e "$entry" ]; fi
done
create_like "$source" "$stage${target#"$parent"}"
mount --no-mtab --move $stage "$parent/")sh";

} // namespace

void prepare_extra_mounts(cluster_spec& spec) {
  for (auto& settings : spec.node_settings)
    for (auto& mount : settings.mounts) {
      mount.host_path = std::filesystem::absolute(mount.host_path).string();
      for (const auto& needed : {spec.directory(), program_path()})
        if (is_within(needed, mount.node_path) && mount.host_path != mount.node_path)
          throw command_error(
              fmt::format("a mount on {} would hide {}; use another containerPath", mount.node_path, needed));
      if (::access(mount.host_path.c_str(), F_OK) != 0) unwrap(net::owned::make_directories(mount.host_path, 0755));
    }
}

void mount_extra_paths(const chaos::live::first_process& host, const cluster_spec& spec, std::int64_t node) {
  auto mounts = spec.settings_of(node).mounts;
  std::ranges::sort(mounts, {}, &extra_mount::node_path);
  for (auto mount = mounts.begin(); mount != mounts.end(); ++mount) {
    // Each command enters the namespace again, and so sees a root directory that the previous one has replaced.
    const auto run = [&](const std::vector<std::string>& command) {
      if (const auto result = host.run({.argv = net::process::command_line::trusted(command)}); !result.ok())
        throw command_error(fmt::format("cannot mount {} on {} of {}: {}", mount->host_path, mount->node_path,
                                        spec.node_name(node), error_of(result)));
    };
    // As in Docker, a nested mount point is created in the outer mount.
    const bool is_nested = std::any_of(mounts.begin(), mount, [&](const extra_mount& outer) {
      return !outer.read_only && is_within(mount->node_path, outer.node_path);
    });
    run({"stat", "--dereference", mount->host_path});
    run({"sh", "-c", create_mount_point, "sh", mount->host_path, mount->node_path,
         is_nested ? "" : fmt::format("{}/mounts/{}", spec.node_directory(node), mount - mounts.begin())});
    run({"mount", "--rbind", "--make-rprivate", mount->host_path, mount->node_path});
    if (mount->read_only) run({"mount", "-o", "remount,bind,ro", mount->node_path});
    run({"mount", "--make-rshared", "/"});
  }
}

} // namespace troupe::tools::local_cluster
