#pragma once
#include "actors/cluster/lifecycle/step.hpp"

namespace troupe::actors::cluster {

/// Restarts a node that started without an address of one of the cluster's families, once the host has one.
[[nodiscard]] step_ptr late_network_step();

} // namespace troupe::actors::cluster
