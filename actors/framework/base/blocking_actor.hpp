#pragma once
#include <caf/abstract_actor.hpp>

namespace troupe::actors {

/// Marks an actor that runs on the scheduler's `blocking_pool`. CAF does not use this bit.
inline constexpr int pooled_actor_flag = 0x00800000;

/// Moves a detached actor to the pool before its launch, if its system has one.
void move_to_blocking_pool(caf::abstract_actor& detached);
[[nodiscard]] caf::execution_unit* blocking_pool_of(const caf::abstract_actor& pooled);

[[nodiscard]] inline bool is_blocking_actor(const caf::abstract_actor& actor) {
  return actor.getf(pooled_actor_flag) || actor.getf(caf::abstract_actor::is_detached_flag);
}

} // namespace troupe::actors
