#pragma once
#include "actors/runtime/interface/files.hpp"
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <vector>

/// What the kernel's security modules and mounts can do for a container on this machine.
namespace troupe::actors::runtime {

/// The name of the AppArmor profile that the kernel shall apply, loaded if it is ours; empty: none. Fails where the
/// container asks for one that this machine cannot enforce. A container that asks for none gets the default profile.
[[nodiscard]] error_or<std::string> app_armor_for(const policies::oci::security& secure);

/// Fails if the container requests an SELinux label that cannot be applied. A kernel without SELinux ignores labels.
[[nodiscard]] error_or<> check_se_linux(const policies::oci::security& secure);

/// Leaves `below` where mounts can be read-only with all below them, which kernels know since 5.12. Fails for a mount
/// that must have it and cannot.
[[nodiscard]] error_or<> settle_read_only(std::vector<policies::oci::mount_point>& mounts);

/// Fails for a mount whose propagation the host's mounts do not allow.
[[nodiscard]] error_or<> check_propagation(const std::vector<policies::oci::mount_point>& mounts,
                                           const std::string& data_dir);

/// The throttling counters of this machine's CPUs. They are a side channel, so containers do not see them.
[[nodiscard]] std::vector<std::string> thermal_throttle_paths();

/// Whether the kernel can make all mounts below another one read-only.
[[nodiscard]] bool knows_recursive_attributes();

} // namespace troupe::actors::runtime
