#pragma once
#include "actors/cluster/lifecycle/step.hpp"

namespace troupe::actors::cluster {

/// The node's part in a key rotation: it saves the keys that its record asks for, restarts, and reports their version.
[[nodiscard]] step_ptr key_step();

} // namespace troupe::actors::cluster
