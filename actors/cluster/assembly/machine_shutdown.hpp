#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/kubelet/shutdown_manager.hpp"

namespace troupe::actors::cluster {

/// How the pods of this machine end when it goes down.
[[nodiscard]] kubelet::shutdown_config shutdown_of(const cluster_config& c);

} // namespace troupe::actors::cluster
