#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "actors/cluster/lifecycle/step.hpp"
#include "actors/cluster/settings/host_settings.hpp"

/// A host's copy of the stored settings. Failures throw a `command_error`.
namespace troupe::actors::cluster {

/// Adds the stored settings to the configuration of a node that starts. If `is_connected`, it first requests them.
task<> adopt_settings(node_context context, cluster_config& config, bool is_connected);
/// Returns `config` with this host's copy of the stored settings. Their files are written below `scratch_directory`,
/// so a running node is not affected.
[[nodiscard]] cluster_config preview_settings(cluster_config config, node_disk& disk,
                                              const std::string& scratch_directory);
/// Call this after the components have failed to start and have stopped. Returns true if the stored settings may be
/// the cause. The process must then restart, and uses the previous values or none.
[[nodiscard]] bool revert_settings(const cluster_config& config, node_host& host, const std::string& cause);

[[nodiscard]] inline std::string settings_file(const cluster_config& config) {
  return config.data_dir + "/stored-settings.json";
}

[[nodiscard]] stored_settings::sync_request settings_request(const cluster_config& config);
/// Returns nothing if all API servers run a release without stored settings.
task<std::optional<stored_settings::sync_response>> request_settings(node_context context, const cluster_config& config,
                                                                     stored_settings::sync_request request);

/// The node's part in a rollout of settings: it requests its values, restarts in its turn, and returns to the previous
/// values if it is not healthy afterwards.
[[nodiscard]] step_ptr settings_step();

} // namespace troupe::actors::cluster
