#pragma once
#include "policies/api/json.hpp"
#include <functional>
#include <string>
#include <vector>

namespace troupe::policies::oci {

/// Returns the options that restrict the mount of a host path, such as "noexec".
using mount_restrictions = std::function<std::vector<std::string>(const std::string& path)>;

/// Adds the restrictions of each bind mount's source to an OCI configuration. Otherwise, a remount clears them: runc
/// remounts read-only volumes, and crun all.
///
/// Read-only volumes below `own_directories` do not get the restrictions of the first one, the data directory, so that
/// scripts in ConfigMaps also run from a noexec disk. Other restrictions there come from a mount, such as a subPath.
void inherit_mount_restrictions(api::json::object& spec, const mount_restrictions& restrictions_of,
                                const std::vector<std::string>& own_directories);

} // namespace troupe::policies::oci
