#pragma once
#include "policies/api/json.hpp"
#include "policies/runtime/interface/config.hpp"
#include <optional>
#include <string>
#include <vector>

namespace troupe::policies::oci {

/// Files of the sandbox that its containers see; empty: not mounted.
struct sandbox_files {
  std::string resolv_conf, hostname, shm;
};

/// Whether `path` is `above` or lies below it. Both are absolute and have no trailing slash.
[[nodiscard]] bool is_at_or_above(const std::string& above, const std::string& path);

/// The `mounts` of an OCI runtime configuration: the kernel's file systems, then the sandbox's files and the
/// container's own mounts, parents before children. A mount of the container replaces the kernel's file systems at or
/// below it, and a file of the sandbox at the same path. `cgroup_options` are added to the cgroup mount.
[[nodiscard]] api::json::array spec_mounts(const container_config& container, const sandbox_files& files,
                                           const std::vector<std::string>& cgroup_options = {});

/// The file system options of /sys/fs/cgroup, given the text of /proc/self/mounts; nothing if it is not cgroup v2.
[[nodiscard]] std::optional<std::vector<std::string>> unified_cgroup_options(const std::string& mounts);

/// `rootfsPropagation` that the mounts need.
[[nodiscard]] std::string root_propagation(const std::vector<mount_point>& mounts);

} // namespace troupe::policies::oci
