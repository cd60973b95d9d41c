#include "actors/cluster/assembly/worker.hpp"
#include "actors/apiserver/node_api/node_api.hpp"
#include "actors/cluster/assembly/control_plane.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/state.hpp"
#include <caf/actor_cast.hpp>

namespace troupe::actors::cluster {

namespace {

using supervisor::child_of;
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
    out.push_back(
        child_of("informer/" + type.text(), informer::informer, informer::informer_config{.type = type}, p.directory));
  out.push_back(event_recorder(p.env, p.directory, p.recorder));
  out.push_back(child_of("readiness", readiness, p.directory, p.connected));
  out.back().restart = {.rule = policies::supervision::restart_rule::on_failure};
  return out;
}

} // namespace troupe::actors::cluster
