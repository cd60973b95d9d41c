#pragma once
#include "net/owned/process.hpp"
#include "tools/local_cluster/spec.hpp"

namespace troupe::tools::local_cluster {

/// Starts the cluster's supervisor in the background, and returns when all nodes are ready. The supervisor is the first
/// process of a PID namespace, so everything in the cluster ends with it.
void start_supervisor(const cluster_spec& spec);

/// The supervisor's main function. It restarts nodes that exit, and stops their pods after SIGTERM.
[[nodiscard]] int supervise(const cluster_spec& spec);

/// Returns nothing if the cluster is stopped.
[[nodiscard]] std::optional<net::owned::process> find_supervisor(const cluster_spec& spec);

} // namespace troupe::tools::local_cluster
