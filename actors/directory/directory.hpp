#pragma once
#include "actors/directory/state.hpp"

namespace troupe::actors::directory {

/// The local directory: `system.spawn(directory)`.
directory_shell::behavior_type directory(directory_state::self_pointer self);

/// Undoes `(watch_atom, role, self)`.
template <class Self> void unwatch(Self* self, const directory_actor& directory, const std::string& role) {
  self->send(caf::actor_cast<directory_shell>(directory), cancel_atom::value, role, caf::actor_cast<caf::actor>(self));
}

} // namespace troupe::actors::directory
