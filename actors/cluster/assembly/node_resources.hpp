#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/kubelet/context.hpp"

/// Divides the machine between the pods and the system.
namespace troupe::actors::cluster {

/// The limits for all pods together: the machine's capacity without the reservations.
[[nodiscard]] policies::oci::resources limits_of_all_pods(const cluster_config& config);

/// Sets up eviction and image garbage collection, and gives this process the kubelet's OOM score.
void protect_node(const cluster_config& config, kubelet::kubelet_config& node);

} // namespace troupe::actors::cluster
