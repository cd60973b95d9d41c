#pragma once
#include <caf/abstract_actor.hpp>

namespace troupe::actors::informer {

/// An actor flag that CAF does not use.
inline constexpr int accepts_batches_flag = 0x00400000;

/// Lets informers collect the changes of a busy type for a few milliseconds before they notify this actor. It can then
/// see a later change of another type first. Call this before the actor subscribes.
inline void accept_batches(caf::abstract_actor& self) { self.setf(accepts_batches_flag); }

} // namespace troupe::actors::informer
