#include "actors/proxy/cleanup.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/health/reporter.hpp"

namespace troupe::actors::proxy {

namespace {

struct cleanup_state {
  static inline const char* name = "cleanup";
};

caf::behavior cleanup_actor(stateful<cleanup_state>* self, const std::string& component,
                            const cleanup_function& remove) {
  tell_state(self, [component] { return api::json::object{{"component", component}}; });
  self->send(self, run_atom::value);
  return {[self, component, remove](run_atom) {
    const auto errors = remove();
    if (!errors.empty())
      health::reporter(*self).record({"CleanupFailed", component, errors.front(),
                                      "Kernel objects of a stopped component may remain. Restart this node to retry."});
    self->quit(errors.empty() ? caf::error() : make_error(errc::unavailable, errors.front()));
  }};
}

} // namespace

supervisor::child_spec cleanup_child(const std::string& component, const environment_ptr& env,
                                     const cleanup_function& remove) {
  return {.name = "cleanup/" + component,
          .make = [=](caf::event_based_actor* parent) -> caf::actor {
            return spawn_blocking(*parent, *env, cleanup_actor, component, remove);
          },
          .restart = {.rule = policies::supervision::restart_rule::on_failure, .failures_max = 5, .escalates = false}};
}

} // namespace troupe::actors::proxy
