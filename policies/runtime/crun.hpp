#pragma once
#include "policies/api/json.hpp"
#include "policies/runtime/interface/config.hpp"

/// Containers must behave the same under crun and runc, because the node chooses between them.
namespace troupe::policies::oci {

/// `program` is a name or the path of a custom runtime.
[[nodiscard]] bool is_crun(std::string_view program);
/// Whether the output of `crun --version` names version 1.8 or later.
[[nodiscard]] bool is_supported_crun(std::string_view version_output);
/// Whether the container's /dev/null can be the host's. crun would make the container's user its owner.
[[nodiscard]] bool shares_null_device(const sandbox_config& pod, const container_config& container);
/// Whether runc may reject the working directory where crun accepts it. crun allows a relative path, and creates a
/// missing directory even in a read-only volume.
[[nodiscard]] bool working_dir_needs_runc(const container_config& container, const std::string& image_working_dir);

/// Adds to an OCI configuration what runc implies and crun does not. `passwd` is the content of the image's file.
void adapt_to_crun(api::json::object& spec, std::string_view passwd);

/// Rewords crun's errors about a command as runc reports them. Returns other messages unchanged.
[[nodiscard]] std::string normalize_command_error(std::string_view message);

} // namespace troupe::policies::oci
