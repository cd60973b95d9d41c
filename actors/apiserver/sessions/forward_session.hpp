#pragma once
#include "actors/apiserver/sessions/node_link.hpp"
#include "actors/apiserver/sessions/session_ends.hpp"

namespace troupe::actors::apiserver {

using forward_session_actor = caf::typed_actor<
    /// The client has disconnected.
    caf::reacts_to<hangup_atom>>;

/// One port-forward: an actor of its own for each connection that the client opens.
struct forward_session_state {
  static inline const char* name = "port_forward";
  using self_pointer = stateful<forward_session_state, forward_session_actor::base>*;
  explicit forward_session_state(self_pointer s) : self(s) {}
  void open();

  self_pointer self;
  session_config config;
};

forward_session_actor::behavior_type forward_session(forward_session_state::self_pointer self, session_config config);

} // namespace troupe::actors::apiserver
