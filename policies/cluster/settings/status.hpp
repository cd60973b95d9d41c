#pragma once
#include "policies/cluster/settings/rollout.hpp"

/// What administrators see of the settings. No result contains a credential.
namespace troupe::policies::stored_settings {

/// The response to `GET /troupe/v1/settings`.
[[nodiscard]] api::json::object describe(const rollout& current);
/// The data of the status ConfigMap.
[[nodiscard]] value_map status_data(const rollout& current);
/// Lists the settings whose value differs between the targets.
[[nodiscard]] api::json::array describe_changes(const rollout& before, const rollout& after);
/// Explains which hosts lack their settings and are not about to get them. Returns an empty string if none do.
[[nodiscard]] std::string stalled_hosts(const rollout& current);

} // namespace troupe::policies::stored_settings
