#include "actors/proxy/cleanup.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/health/problems/cleanup_failed.hpp"

namespace troupe::actors::proxy {

namespace {

struct cleanup_state {
  static inline const char* name = "cleanup";
};

task_actor::behavior_type cleanup_actor(stateful<cleanup_state, task_actor::base>* self, const std::string& component,
                                        const cleanup_function& remove) {
  tell_state(self, [component] { return api::json::object{{"component", component}}; });
  self->defer("clean_up", [self, component, remove] {
    const auto errors = remove();
    if (!errors.empty()) health::reporter(*self).record(health::cleanup_failed, component, errors.front());
    self->quit(errors.empty() ? caf::error() : make_error(errc::unavailable, errors.front()));
  });
  return no_messages();
}

} // namespace

task_actor spawn_cleanup(caf::local_actor& parent, const environment& env, const std::string& component,
                         const cleanup_function& remove) {
  return spawn_blocking(parent, env, cleanup_actor, component, remove);
}

supervisor::child_spec cleanup_child(const std::string& component, const environment_ptr& env,
                                     const cleanup_function& remove) {
  return {.name = "cleanup/" + component,
          .make = [=](auto* parent) { return spawn_cleanup(*parent, *env, component, remove); },
          .restart = {.rule = policies::supervision::restart_rule::on_failure, .failures_max = 5, .escalates = false}};
}

} // namespace troupe::actors::proxy
