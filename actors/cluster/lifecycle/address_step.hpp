#pragma once
#include "actors/cluster/lifecycle/step.hpp"

namespace troupe::actors::cluster {

/// Reports a node address that the host does not have, and restarts the node when it must switch to another one.
[[nodiscard]] step_ptr address_step();

/// On a control-plane node, reports the linked nodes that do not respond at their own addresses. A link does not prove
/// that they do, because the other node opens it.
[[nodiscard]] step_ptr peer_address_step();

} // namespace troupe::actors::cluster
