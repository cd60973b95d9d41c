#pragma once
#include "policies/runtime/interface/config.hpp"
#include "policies/text/error.hpp"
#include <functional>
#include <string>

namespace troupe::actors::runtime {

/// Renames a container's log, and calls `reopen` to start a new one. If that fails, the file keeps its name. Then it
/// removes the oldest lines until at most `keep` files remain, within the container's limit in bytes. Blocks.
[[nodiscard]] error_or<> rotate_log_file(const policies::oci::container_config& container, const std::string& time,
                                         std::uint32_t keep, const std::function<error_or<>()>& reopen);

/// Applies the limits to the log of a container that has exited since the kubelet last checked its size.
[[nodiscard]] error_or<> limit_finished_log(const policies::oci::container_config& container, const std::string& time);

/// Creates the file if it is missing.
[[nodiscard]] error_or<> create_log_file(const std::string& path);

} // namespace troupe::actors::runtime
