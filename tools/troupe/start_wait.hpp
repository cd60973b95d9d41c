#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/link/messages.hpp"
#include "actors/framework/directory/interface.hpp"
#include <caf/actor_system.hpp>
#include <string>

namespace troupe::tools {

/// Which other nodes a node that is not ready waits for, as `policies/cluster/awaited` says it. Asks the actors of this
/// process, and blocks for a moment.
[[nodiscard]] std::string awaited_by(caf::actor_system& system, const actors::directory::directory_actor& directory,
                                     const actors::link::links_actor& links,
                                     const actors::cluster::cluster_config& config);

} // namespace troupe::tools
