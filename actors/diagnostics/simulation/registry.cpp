#include "actors/diagnostics/simulation/registry.hpp"
#include "actors/diagnostics/simulation/caller.hpp"

namespace troupe::actors::simulation {

namespace {

struct clerk_state : caller_state<join::answer> {
  static inline const char* name = "clerk";
};

task_actor::behavior_type clerk(stateful<clerk_state, task_actor::base>* self,
                                const directory::directory_actor& directory, const shared<join::question>& what,
                                caf::timespan limit, std::function<void(const join::answer*)> done) {
  self->state.done = std::move(done);
  start_task(self->state.call(self->core(), directory, roles::registrar, &join::registrar_client::call, what, limit));
  return no_messages();
}

} // namespace

void ask_registrar(host& where, join::question what, caf::timespan limit,
                   std::function<void(const join::answer*)> done) {
  what.allowed = {};
  pass_to_registrar(where, std::move(what), limit, std::move(done));
}

void pass_to_registrar(host& where, join::question what, caf::timespan limit,
                       std::function<void(const join::answer*)> done) {
  where.system().spawn(clerk, where.directory(), share(std::move(what)), limit, std::move(done));
}

} // namespace troupe::actors::simulation
