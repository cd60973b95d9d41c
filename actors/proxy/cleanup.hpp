#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include <functional>

namespace troupe::actors::proxy {

/// Removes what a component has left on the machine. It may block. Returns an error for each thing that remains.
using cleanup_function = std::function<std::vector<std::string>()>;

/// Spawns an actor that calls the function and exits.
[[nodiscard]] task_actor spawn_cleanup(caf::local_actor& parent, const environment& env, const std::string& component,
                                       const cleanup_function& remove);

/// Returns that actor as a child. After an error, its supervisor starts it again.
[[nodiscard]] supervisor::child_spec cleanup_child(const std::string& component, const environment_ptr& env,
                                                   const cleanup_function& remove);

} // namespace troupe::actors::proxy
