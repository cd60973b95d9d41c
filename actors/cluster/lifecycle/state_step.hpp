#pragma once
#include "actors/cluster/lifecycle/step.hpp"

namespace troupe::actors::cluster {

/// Reports state that is lost or damaged while the node runs, and keeps the node from restarting without it.
[[nodiscard]] step_ptr state_step(const running_node& node);

} // namespace troupe::actors::cluster
