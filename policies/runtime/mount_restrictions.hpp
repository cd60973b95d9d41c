#pragma once
#include "policies/api/json.hpp"
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace troupe::policies::oci {

/// The mount that a host path is on.
struct mount_facts {
  std::uint64_t device = 0;
  std::vector<std::string> restrictions{}; ///< Options such as "noexec"
  bool operator==(const mount_facts&) const = default;
};
using mount_lookup = std::function<mount_facts(const std::string& path)>;

/// Adds the restrictions of each bind mount's source to an OCI configuration. Otherwise, a remount clears them: runc
/// remounts read-only volumes, and crun all.
///
/// Read-only volumes below `own_directories` do not get the restrictions of the first one, the data directory, so that
/// scripts in ConfigMaps also run from a noexec disk. Other mounts there, such as a subPath or a memory volume, keep
/// theirs.
void inherit_mount_restrictions(api::json::object& spec, const mount_lookup& mount_of,
                                const std::vector<std::string>& own_directories);

} // namespace troupe::policies::oci
