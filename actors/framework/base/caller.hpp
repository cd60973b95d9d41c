#pragma once
#include <caf/local_actor.hpp>

namespace troupe::actors {

/// Identifies the sender of the current message, so that work can end with it. Returns 0 for an anonymous message.
/// Call it before `make_promise`, which takes the sender out of the message.
[[nodiscard]] inline caf::actor_id caller_id(caf::local_actor& self) {
  const auto& sender = self.current_sender();
  return sender ? sender->id() : 0;
}

} // namespace troupe::actors
