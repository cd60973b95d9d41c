#include "actors/framework/base/successor.hpp"
#include <caf/actor_system.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>
#include <utility>

namespace troupe::actors {

void release_successor(caf::actor_system& system) { system.scheduler().enqueue(std::exchange(successor, nullptr)); }

} // namespace troupe::actors
