#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"

namespace troupe::actors::cluster {

/// Returns this machine. It is thread-safe.
[[nodiscard]] node_host& local_host();

/// Whether the node can have containers, mounts and network rules on this machine.
[[nodiscard]] bool touches_kernel(const cluster_config& config);
/// Kills the pods of a stopped node and removes its mounts, cgroups and network setup; with `purge` also its images and
/// pod directories. Returns a description of each item that could not be removed.
[[nodiscard]] std::vector<std::string> clear_machine(const cluster_config& config, bool purge);

} // namespace troupe::actors::cluster
