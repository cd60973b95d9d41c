#pragma once
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include <caf/actor_system.hpp>
#include <functional>
#include <memory>

/// Requests from the owner of a simulated process to its actors.
namespace troupe::actors::simulation {

/// Spawns an actor that calls `applied` with the reports of the host's placement actor, whenever that lags behind the
/// node's record.
void observe_placement(caf::actor_system& system, const directory::directory_actor& directory, std::uint64_t node,
                       std::function<void(const policies::cluster::placement&)> applied);

/// Transfers the store's leadership if this node has it, and then calls `done`.
void hand_over(caf::actor_system& system, const directory::directory_actor& directory, std::uint64_t node,
               std::function<void()> done);

} // namespace troupe::actors::simulation
