#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/blocking/worker.hpp"
#include "actors/runtime/interface/interface.hpp"
#include "net/cri/client.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <memory>
#include <optional>

namespace troupe::actors::cri {

using images_actor =
    runtime::image_actor::extend<caf::reacts_to<runtime::done_atom, std::uint32_t, std::string, runtime::continuation>>;

struct images_state {
  static inline const char* name = "images";
  using self_pointer = stateful<images_state, images_actor::base>*;
  explicit images_state(self_pointer s) : self(s) {}

  self_pointer self;
  std::string endpoint;
  std::shared_ptr<net::cri::client> client;
  std::optional<runtime::worker_pool> pool;
};

/// The images of a runtime behind a socket.
images_actor::behavior_type images(images_state::self_pointer self, std::string endpoint, environment_ptr env,
                                   std::uint32_t pulls);

} // namespace troupe::actors::cri
