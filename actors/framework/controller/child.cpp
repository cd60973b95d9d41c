#include "actors/framework/controller/child.hpp"

namespace troupe::actors::controller {

supervisor::child_spec controller_child(const environment_ptr& env, const directory::directory_actor& directory,
                                        std::function<binding()> make) {
  auto name = "controller/" + make().name;
  return {.name = std::move(name), .make = [env, directory, make = std::move(make)](caf::event_based_actor* parent) {
            return parent->spawn(controller, make(), env, directory, controller_config{});
          }};
}

} // namespace troupe::actors::controller
