#pragma once
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include <caf/actor_system.hpp>
#include <functional>
#include <memory>

/// What the `troupe` process does around its actors: it keeps the roster on disk, and it stops gracefully.
namespace troupe::actors::simulation {

/// The file roster.json of a simulated node. It outlives the process.
using roster_file = std::shared_ptr<node_list>;

/// Updates the roster with received records. No placement is replaced by an older one.
void remember(node_list& roster, const node_list& received);

/// Spawns an actor that saves the node records in `roster`. When the node's placement changes, the actor calls
/// `applied` with the reports of the host's placement actor until that has caught up.
void keep_roster(caf::actor_system& system, const directory::directory_actor& directory, std::uint64_t node,
                 roster_file roster, std::function<void(const policies::cluster::placement&)> applied);

/// Transfers the store's leadership if this node has it, and then calls `done`.
void hand_over(caf::actor_system& system, const directory::directory_actor& directory, std::uint64_t node,
               std::function<void()> done);

} // namespace troupe::actors::simulation
