#pragma once
#include "policies/cluster/k3s/settings.hpp"

namespace troupe::policies::k3s {

/// Adds the flags and variables of a systemd unit to `config`, and returns what it skips. Flags replace a setting or
/// extend its list, and variables are only defaults. Throws a `failure` if the unit does not start a server or an
/// agent.
[[nodiscard]] std::vector<translation> merge_service(json::object& config, const std::string& unit,
                                                     const std::string& environment_file);

} // namespace troupe::policies::k3s
