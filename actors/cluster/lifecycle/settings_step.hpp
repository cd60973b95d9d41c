#pragma once
#include "actors/cluster/lifecycle/step.hpp"

namespace troupe::actors::cluster {

/// The node's part in a rollout of settings: it requests its values, restarts in its turn, and returns to the previous
/// values if it is not healthy afterwards.
[[nodiscard]] step_ptr settings_step();

} // namespace troupe::actors::cluster
