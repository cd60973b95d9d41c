#pragma once
#include "policies/runtime/interface/cgroup.hpp"
#include <map>

/// Pod cgroups as systemd slices, for CRI runtimes that use the systemd cgroup driver.
namespace troupe::policies::oci {

/// Returns "/kubepods_<instance>.slice". A hyphen would place it in kubepods.slice, which a kubelet may own.
[[nodiscard]] std::string slice_root(std::string_view instance);

/// Returns the cgroup of the slice for `parent`, such as "burstable/pod<uid>". The name of a slice repeats those of
/// its ancestors.
[[nodiscard]] std::string slice_path(std::string_view instance, std::string_view parent);

[[nodiscard]] bool is_slice(std::string_view cgroup) noexcept;

/// Returns the unit properties for these limits. systemd overwrites a slice's cgroup files with them at every reload.
[[nodiscard]] std::map<std::string, std::uint64_t> slice_properties(cgroup_version version, const resources& limits);

/// Returns the cgroup below `pod` that a container's OCI `cgroupsPath` names, or an empty string if it is elsewhere.
/// With the systemd driver, the path has the form "<slice>:<prefix>:<id>".
[[nodiscard]] std::string container_cgroup(std::string_view pod, std::string_view cgroups_path);

} // namespace troupe::policies::oci
