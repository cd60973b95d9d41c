#pragma once
#include "actors/cluster/lifecycle/step.hpp"

/// Repairs a node's identity and keys. If that is impossible, the functions throw a `command_error` that names the
/// damage and the fix.
namespace troupe::actors::cluster {

/// Repairs cluster.json of a stopped node that has run before. Does nothing if the file neither loads nor has a copy.
void repair_instance_file(const std::string& data_dir, node_host& host);

/// Repairs the roster and the certificates of a stopped node, so that it can find the cluster and prove its identity.
void repair_identity_files(const cluster_config& config, node_host& host);

/// Fetches damaged keys from another API server. `config` must outlive the task.
task<> repair_shared_keys(node_context context, const cluster_config& config);

/// Rewrites the files that are damaged while the node runs, and reports all repairs.
[[nodiscard]] step_ptr file_repair_step();
/// Updates the recovery copies. It must follow `file_repair_step`, and the steps that change the originals.
[[nodiscard]] step_ptr recovery_copy_step();

void report_repair(const health::reporter& problems, const file_damage& repaired);

} // namespace troupe::actors::cluster
