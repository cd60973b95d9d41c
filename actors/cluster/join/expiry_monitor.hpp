#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include <string>

namespace troupe::actors::join {

/// Starts the actor that exports when this host's certificates expire, and warns before they do. Send it
/// `(changed_atom, name, certificate_pem)` for each certificate, and again after each renewal.
[[nodiscard]] caf::actor spawn_expiry_monitor(caf::actor_system& system, const environment_ptr& env,
                                              const directory::directory_actor& directory, const std::string& node);

} // namespace troupe::actors::join
