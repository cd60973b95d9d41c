#pragma once
#include "policies/api/json.hpp"
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>

namespace troupe::actors::runtime {

// The OCI runtime creates and opens files in a container's root as root, before it confines the container. These
// checks keep images and volumes from leading it to files of the host.

/// The maximum size of /etc/passwd and /etc/group in bytes
inline constexpr std::size_t account_file_limit = std::size_t{4} << 20;

/// Fails unless /dev, /proc and /sys in the image are directories or missing.
[[nodiscard]] error_or<> check_system_directories(const std::string& root);
/// Returns the path, without the image's links, at which a mount at `path` appears. The path need not exist.
[[nodiscard]] error_or<std::string> mount_destination(const std::string& root, const std::string& path);
/// Checks the mounts in the OCI configuration of an unprivileged container, and the account files that they lead to.
/// Mounts nested volumes below the bundle, and changes the configuration to use the result.
[[nodiscard]] error_or<> secure_mount_points(const std::string& program, const std::string& bundle,
                                             api::json::object& spec);
/// Mounts the volumes inside the Bidirectional volumes of a privileged container in the same way, so that they do not
/// propagate to the host. After a failure the configuration is unchanged, and the container behaves as under
/// containerd.
[[nodiscard]] error_or<> contain_nested_volumes(const std::string& program, const std::string& bundle,
                                                api::json::object& spec);
/// Call this once the container has its copy of the nested volumes. Until then, their mount points cannot be deleted.
[[nodiscard]] error_or<> release_nested_volumes(const std::string& bundle);
/// Checks the mounts that the OCI runtime has really created, before the container's command runs.
[[nodiscard]] error_or<> check_device_mounts(const std::string& program, std::uint32_t pid,
                                             const policies::oci::container_config& container);

} // namespace troupe::actors::runtime
