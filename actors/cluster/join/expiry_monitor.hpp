#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include <string>

namespace troupe::actors::join {

using expiry_monitor_actor = caf::typed_actor<
    /// The name and the PEM of a certificate. Send it again after each renewal.
    caf::reacts_to<changed_atom, std::string, std::string>,
    /// Checks now, so that a test need not wait for the first check.
    caf::reacts_to<tick_atom>>;

/// Starts the actor that exports when this host's certificates expire, and warns before they do.
[[nodiscard]] caf::actor spawn_expiry_monitor(caf::actor_system& system, const environment_ptr& env,
                                              const directory::directory_actor& directory, const std::string& node);

} // namespace troupe::actors::join
