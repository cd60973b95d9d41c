#pragma once
#include <caf/abstract_actor.hpp>
#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>
#include <map>
#include <memory>
#include <mutex>

namespace troupe::actors {

/// Returns the one `State` of an actor system; a simulation has many systems in one process. `State::clock` is null
/// after the system has stopped. The caller must hold `mutex`, which guards all instances of `State`. It is recursive,
/// because attaching to an actor that has stopped calls back at once.
template <class State> std::shared_ptr<State> system_state(caf::actor_system& system, std::recursive_mutex& mutex) {
  static auto* const all = new std::map<const void*, std::shared_ptr<State>>(); // Actors can outlive statics.
  // CAF's configuration server lives as long as its system.
  auto* const anchor = system.config_serv().get();
  if (!anchor) return std::make_shared<State>();
  if (const auto found = all->find(anchor); found != all->end()) return found->second;
  auto created = (*all)[anchor] = std::make_shared<State>();
  created->clock = &system.clock();
  anchor->get()->attach_functor([anchor, created, &mutex] {
    const std::scoped_lock lock(mutex);
    created->clock = nullptr;
    all->erase(anchor);
  });
  return created;
}

} // namespace troupe::actors
