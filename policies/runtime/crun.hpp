#pragma once
#include "policies/api/json.hpp"
#include "policies/runtime/interface/config.hpp"
#include "policies/runtime/mounts.hpp"

/// Containers must behave the same under crun and runc, because the node chooses between them.
namespace troupe::policies::oci {

/// `program` is a name or the path of a custom runtime.
[[nodiscard]] bool is_crun(std::string_view program);
/// Whether the output of `crun --version` names version 1.8 or later.
[[nodiscard]] bool is_supported_crun(std::string_view version_output);
/// Whether the container's /dev/null can be the host's. crun would make the container's user its owner.
[[nodiscard]] bool shares_null_device(const sandbox_config& pod, const container_config& container);
/// Whether runc may reject the working directory where crun accepts it. crun allows a relative path, and creates a
/// missing directory even in a read-only mount. Other pods can change the links in a volume after this check, so only
/// a path that depends on no volume's content is safe. `root` is the host's path of the container's root.
[[nodiscard]] bool working_dir_needs_runc(const api::json::object& spec, const std::string& root,
                                          const mount_layout::link_reader& read_link);
/// Whether a volume has the flag nosymfollow, which crun clears and has no option for.
[[nodiscard]] bool mount_flags_need_runc(const api::json::object& spec);

struct file_in_directory {
  std::string directory, path;
};
/// Returns where the host has the container's /etc/passwd: in a volume, or else in `root`.
[[nodiscard]] file_in_directory passwd_source(const api::json::object& spec, const std::string& root);
/// Adds to an OCI configuration what runc implies and crun does not. `passwd` is the content of that file.
void adapt_to_crun(api::json::object& spec, std::string_view passwd);

/// The host's console. crun allows it after it has applied the configuration's rules.
inline constexpr int console_major = 5, console_minor = 1;
/// Whether the configuration's device rules deny the console.
[[nodiscard]] bool denies_console(const api::json::object& spec);
/// Whether the container's /sys/fs/cgroup is the runtime's own mount, and not a volume.
[[nodiscard]] bool shows_own_cgroup_mount(const api::json::object& spec);

/// Whether to start the runtime with a JSON log. crun would also write JSON to the container's log if exec fails.
[[nodiscard]] inline bool uses_json_log(std::string_view program) { return !is_crun(program); }
/// Rewords crun's errors about a command as runc reports them. Returns other messages unchanged.
[[nodiscard]] std::string normalize_command_error(std::string_view message);

} // namespace troupe::policies::oci
