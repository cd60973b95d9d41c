#pragma once

namespace caf {
class actor_system;
class resumable;
} // namespace caf

namespace troupe::actors {

/// Whom the actor that runs on this thread has woken last, and who has a turn here. Null mostly; see `handover`.
inline constinit thread_local caf::resumable* successor = nullptr;

/// The running actor goes on with more mail: any thread may run its successor.
void release_successor(caf::actor_system& system);

} // namespace troupe::actors
