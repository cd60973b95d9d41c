#include "actors/cluster/assembly/worker.hpp"
#include "actors/apiserver/node_api/node_api.hpp"
#include "actors/cluster/assembly/control_plane.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/state.hpp"
#include <caf/actor_cast.hpp>

namespace troupe::actors::cluster {

namespace {

using supervisor::child_spec;

struct readiness_state {
  static inline const char* name = "readiness";
};

/// Waits for the first control-plane node that answers.
caf::behavior readiness(stateful<readiness_state>* self, directory::directory_actor directory,
                        std::function<void()> connected) {
  dependencies(self, directory).watch("apiserver", [self, connected](const caf::strong_actor_ptr& provider) {
    if (!provider) return;
    connected();
    self->quit();
  });
  tell_state(self, [] { return api::json::object{{"waitsFor", "apiserver"}}; });
  return {[](tick_atom) {}}; // CAF stops an actor that has no handler.
}

} // namespace

std::vector<child_spec> worker(const worker_parts& p) {
  std::vector<child_spec> out;
  for (auto& type : node_api::worker_types())
    out.push_back({.name = "informer/" + type.text(), .make = [p, type](caf::event_based_actor* parent) {
                     informer::informer_config config;
                     config.type = type;
                     return caf::actor_cast<caf::actor>(
                         parent->spawn(informer::informer, std::move(config), p.directory));
                   }});
  out.push_back(event_recorder(p.env, p.directory, p.recorder));
  out.push_back({.name = "readiness",
                 .make =
                     [p](caf::event_based_actor* parent) {
                       return caf::actor(parent->spawn(readiness, p.directory, p.connected));
                     },
                 .restart = {.rule = policies::supervision::restart_rule::on_failure}});
  return out;
}

} // namespace troupe::actors::cluster
