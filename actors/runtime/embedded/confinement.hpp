#pragma once
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/messages.hpp"
#include "policies/api/json.hpp"
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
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

// Files as a pod with users of its own sees them: what belongs to root on the disk belongs to root in the pod. The
// kernel translates at mounts (idmapped mounts, Linux 5.12; below an overlay 5.19). `users` pins the pod's user
// namespace.

/// Whether this kernel and the file system of the directory can do that. `scratch`: a path that is free.
[[nodiscard]] bool can_map_users(const std::string& directory, const std::string& scratch);

/// Lets root of a pod walk to the directory of its container, which OCI runtimes do as that user. Of all others nobody
/// but root of the node sees anything.
[[nodiscard]] error_or<> let_through(const std::string& run, const std::string& containers,
                                     const std::string& container, std::int64_t first_user);

struct mapped_root {
  std::vector<std::string> layers; ///< of the image, the uppermost first
  std::string upper, work;         ///< of the writable layer
  std::string root;                ///< where it is mounted
  std::string scratch;             ///< a path that is free
  std::string users;
  std::int64_t first_user = 0;
};
[[nodiscard]] error_or<> mount_mapped_root(const mapped_root& r);

/// Mounts what the container is to see below `directory`, and names it in the list instead.
[[nodiscard]] error_or<> map_mounts(std::vector<policies::oci::mount_point>& mounts, const std::string& directory,
                                    const std::string& users);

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
