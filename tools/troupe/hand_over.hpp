#pragma once
#include "actors/framework/directory/interface.hpp"
#include <caf/fwd.hpp>

namespace troupe::tools {

/// A leader that goes on purpose names its successor, so that no write waits for an election: in all shards that the
/// members of this process lead.
void hand_over(caf::actor_system& system, const actors::directory::directory_actor& directory);

} // namespace troupe::tools
