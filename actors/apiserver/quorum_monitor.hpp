#pragma once
#include "actors/framework/directory/interface.hpp"

namespace troupe::actors::apiserver {

/// Raises `store::quorum_problem` for shard 0 on a host that has no member of the store to do so. The problem fails
/// `/readyz` and moves workers to another host.
[[nodiscard]] caf::actor spawn_quorum_monitor(caf::local_actor& parent, const directory::directory_actor& directory);

} // namespace troupe::actors::apiserver
