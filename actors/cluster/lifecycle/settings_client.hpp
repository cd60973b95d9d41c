#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "policies/cluster/settings/messages.hpp"

/// A host's request for its stored settings.
namespace troupe::actors::cluster {

/// Returns a request that reports this host's flags and the values that it uses. `config` must have `host_settings`.
[[nodiscard]] policies::stored_settings::sync_request settings_request(const cluster_config& config);

/// Returns the first successful response, or nothing if all API servers run a release without stored settings. Throws a
/// `command_error`. `config` must outlive the task.
task<std::optional<policies::stored_settings::sync_response>>
request_settings(node_context context, const cluster_config& config, policies::stored_settings::sync_request request);

} // namespace troupe::actors::cluster
