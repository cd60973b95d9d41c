#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "actors/cluster/settings/host_settings.hpp"

/// The files in which a host keeps the stored settings. `config` must have `host_settings`, except for
/// `settings_file`. Failures throw a `command_error`.
namespace troupe::actors::cluster {

[[nodiscard]] inline std::string settings_file(const cluster_config& config) {
  return config.data_dir + "/stored-settings.json";
}

/// Reads stored-settings.json into the `host_settings`, or records there why it cannot be used.
void load_saved_settings(const cluster_config& config, node_disk& disk, bool cluster_has_settings);
/// Replaces stored-settings.json if `next` differs from it, and records its serial number in cluster.json.
void save_settings(cluster_config& config, node_host& host, stored_settings::local_copy next);
/// Makes the directory of the settings' files match `values`. Returns whether it had to change anything.
bool write_settings_files(const cluster_config& config, node_disk& disk, const stored_settings::value_map& values);
/// Writes again whatever was changed on the disk. Returns whether there was anything.
[[nodiscard]] bool repair_saved_settings(const cluster_config& config, node_disk& disk);

/// Call this after the node has stopped on request. A trial of new settings then does not count the stop as a crash.
void record_orderly_stop(const cluster_config& config, node_disk& disk);

/// Call this after a trial or a start has failed. Returns true if the stored settings may be the cause. The process
/// must then restart, and uses the previous values or none. It does not throw.
[[nodiscard]] bool revert_settings(const cluster_config& config, node_host& host, const std::string& cause);

} // namespace troupe::actors::cluster
