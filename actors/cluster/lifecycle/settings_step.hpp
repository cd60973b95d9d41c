#pragma once
#include "actors/cluster/lifecycle/step.hpp"

namespace troupe::actors::cluster {

/// The node's part in a rollout of settings. It does the I/O for a `stored_settings::follower`.
[[nodiscard]] step_ptr settings_step();

} // namespace troupe::actors::cluster
