#pragma once
#include "policies/api/json.hpp"
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"

namespace troupe::policies::oci {

/// Compares the final OCI configuration with the pod's security context, and returns the first difference that weakens
/// the container as an error. It shares no code with `container_spec`, so that it finds mistakes there.
[[nodiscard]] error_or<> check_security(const sandbox_config& pod, const security& wanted,
                                        const api::json::object& spec);

/// Whether the OCI runtime trusts the files in this directory of a container, such as /dev/null and /dev/pts/0.
[[nodiscard]] constexpr bool is_device_directory(std::string_view path) noexcept {
  return path == "/dev" || path == "/dev/pts";
}

[[nodiscard]] std::string device_directory_error(std::string_view path);

/// Returns the device directory that a volume has replaced in the mountinfo file of a created container, or an empty
/// string. This finds a link that was added to a volume after `mount_layout` had checked it.
[[nodiscard]] std::string_view replaced_device_directory(std::string_view mountinfo);

} // namespace troupe::policies::oci
