#include "actors/apiserver/quorum_monitor.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/interface/client.hpp"
#include "actors/store/interface/problems.hpp"
#include "actors/store/interface/quorum_probe.hpp"
#include "policies/framework/health/problems/quorum_lost.hpp"

namespace troupe::actors::apiserver {

namespace {

struct quorum_monitor_state {
  static inline const char* name = "quorum_monitor";
  store::quorum_probe quorum;
  store::store_actor member;
};

void check_quorum(stateful<quorum_monitor_state, task_actor::base>* self) {
  auto& state = self->state;
  auto problem = store::quorum_problem(0);
  problem.cause = "this API server cannot reach a quorum of the store, so it can serve neither writes nor watches";
  const health::reporter problems(*self);
  // With the grace period, the host waits as long as a member without a leader does.
  if (state.quorum.lost())
    problems.raise(std::move(problem), store::quorum_probe::interval);
  else
    problems.clear_all(health::quorum_lost);
  state.quorum.tick(self->core(), state.member);
  self->after("check_quorum", store::quorum_probe::interval, [self] { check_quorum(self); });
}

task_actor::behavior_type quorum_monitor(stateful<quorum_monitor_state, task_actor::base>* self,
                                         const directory::directory_actor& directory) {
  dependencies(self, directory).bind(roles::store_shard(0), self->state.member);
  tell_state(self, [self] { return api::json::object{{"quorumLost", self->state.quorum.lost()}}; });
  self->after("check_quorum", store::quorum_probe::interval, [self] { check_quorum(self); });
  return no_messages();
}

} // namespace

caf::actor spawn_quorum_monitor(caf::local_actor& parent, const directory::directory_actor& directory) {
  return any_actor(parent.spawn(quorum_monitor, directory)).handle();
}

} // namespace troupe::actors::apiserver
