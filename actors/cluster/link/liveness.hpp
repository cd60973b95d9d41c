#pragma once
#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/base/response.hpp"
#include "actors/framework/base/task.hpp"
#include "actors/framework/directory/interface.hpp"
#include <string>

namespace troupe::actors::link {

using presence_actor = caf::typed_actor<
    /// Returns whether the process responds.
    caf::replies_to<status_atom>::with<bool>>;

/// Spawns an actor that does nothing but live. Its end tells others that what it stands for has ended.
[[nodiscard]] caf::actor spawn_presence(caf::local_actor& parent);

/// Pings a `presence_actor`, which the directory has as an untyped handle. The peer learns the caller's address.
task<response_or_error<bool>> ping_presence(actor_core& caller, caf::actor target, caf::timespan timeout);

/// Identifies one run of a node. The peers of its links see the same value.
[[nodiscard]] std::string process_id(caf::actor_system& system);

/// Returns whether a process other than `process` runs as `node` and responds, here or over a link. A link alone proves
/// nothing, because it outlives a power failure by seconds. Takes at most a second, and no time without a link.
task<bool> has_other_process(actor_core& caller, directory::directory_actor providers, std::uint64_t node,
                             std::string process);

} // namespace troupe::actors::link
