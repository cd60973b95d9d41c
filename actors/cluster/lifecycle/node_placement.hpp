#pragma once
#include "actors/cluster/lifecycle/step.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "policies/text/error.hpp"
#include <string>

/// Keeps a data directory in step with the placement that the cluster has assigned to its node.
namespace troupe::actors::cluster {

/// Returns the last known node records, or none if roster.json cannot be read.
[[nodiscard]] node_list saved_roster(const std::string& data_dir, node_disk& disk = local_disk());

/// Saves records that came from the cluster as roster.json, and keeps that file's address hints.
[[nodiscard]] error_or<> update_roster(const std::string& data_dir, const node_list& received, node_disk& disk);

/// Returns `config` with the placement in roster.json.
[[nodiscard]] cluster_config assigned_placement(const cluster_config& config, node_disk& disk = local_disk());

/// Whether these components change the kernel's network or run containers.
[[nodiscard]] bool needs_root(const cluster_config& config);

/// Applies the assigned placement to a stopped node and saves it: gets the credentials that it needs, and deletes the
/// credentials and pods of components that it has lost. If the new credentials are not available, the node keeps
/// its placement for now. The caller must hold the lock of the data directory.
task<cluster_config> adopt_placement(node_context context, cluster_config saved);

/// Saves the changes of the placement that need no restart, and restarts the node for the others.
[[nodiscard]] step_ptr placement_step();

} // namespace troupe::actors::cluster
