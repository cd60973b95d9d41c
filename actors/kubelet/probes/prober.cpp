#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/kubelet/probes/http_fetch.hpp"
#include "actors/kubelet/probes/prober.hpp"
#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <vector>

namespace troupe::actors::kubelet {

namespace {

struct prober_worker_state {
  static inline const char* name = "prober_worker";
};
prober_actor::behavior_type prober_worker(stateful<prober_worker_state, prober_actor::base>* self) {
  tell_state(self, [] { return api::json::object{}; });
  return {[](http_atom, const shared<network_check>& c) {
    tracing::set_work(tracing::category::outside);
    return carry_out(*c);
  }};
}

struct socket_prober_state {
  static inline const char* name = "socket_prober";
  struct worker {
    prober_actor handle;
    std::size_t pending = 0;
  };
  std::vector<worker> workers;
};
using socket_prober_self = stateful<socket_prober_state, prober_actor::base>;

/// Returns the index of an idle worker, which may be new. At the limit, returns that of the least busy one.
std::size_t choose_worker(socket_prober_self* self, const environment& env, std::size_t workers_max) {
  auto& workers = self->state.workers;
  const auto best = std::ranges::min_element(workers, {}, &socket_prober_state::worker::pending);
  if (best != workers.end() && (best->pending == 0 || workers.size() >= workers_max))
    return static_cast<std::size_t>(best - workers.begin());
  workers.push_back({spawn_blocking(*self, env, prober_worker)});
  self->link_to(workers.back().handle); // Without the link, the worker would never exit.
  return workers.size() - 1;
}

prober_actor::behavior_type socket_prober(socket_prober_self* self, const environment_ptr& env,
                                          std::size_t workers_max) {
  tell_state(self, [self] {
    return api::json::object{{"workers", listed(self->state.workers, [](auto& w) { return w.handle.id(); })}};
  });
  return {[=](http_atom, const shared<network_check>& check) -> caf::result<check_result> {
    const auto index = choose_worker(self, *env, workers_max);
    const auto response = self->make_promise<check_result>();
    const auto finish = [=](const auto& outcome) {
      --self->state.workers[index].pending;
      response.deliver(outcome);
    };
    ++self->state.workers[index].pending;
    const auto timeout = std::chrono::microseconds(check->timeout_us) + std::chrono::minutes(1);
    self->request(self->state.workers[index].handle, timeout, http_atom::value, check)
        .then([finish](const check_result& result) { finish(result); }, [finish](caf::error& error) { finish(error); });
    return response;
  }};
}

} // namespace

prober_actor spawn_socket_prober(caf::actor_system& system, environment_ptr env, std::size_t workers_max) {
  return system.spawn(socket_prober, std::move(env), workers_max);
}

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
