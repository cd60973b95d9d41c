#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/kubelet/probes/prober.hpp"
#include <caf/actor_system.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors::kubelet {

namespace {

struct hollow_prober_state {
  static inline const char* name = "hollow_prober";
};
prober_actor::behavior_type hollow_prober(stateful<hollow_prober_state, prober_actor::base>* self) {
  tell_state(self, [] { return api::json::object{}; });
  return {[](http_atom, const shared<network_check>&) { return check_result{true, "ok"}; }};
}

} // namespace

prober_actor spawn_hollow_prober(caf::actor_system& system) { return system.spawn(hollow_prober); }

} // namespace troupe::actors::kubelet
