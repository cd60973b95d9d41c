#pragma once
#include "actors/framework/controller/controller.hpp"
#include "actors/framework/supervisor/supervisor.hpp"

namespace troupe::actors::controller {

/// Returns a child that runs the controller that `make` describes.
[[nodiscard]] supervisor::child_spec controller_child(const environment_ptr& env,
                                                      const directory::directory_actor& directory,
                                                      std::function<binding()> make);

} // namespace troupe::actors::controller
