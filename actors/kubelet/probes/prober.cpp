#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/ticks.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/kubelet/probes/http_fetch.hpp"
#include "actors/kubelet/probes/prober.hpp"
#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <list>
#include <vector>

namespace troupe::actors::kubelet {

namespace {

/// Runs `carry_out`.
using prober_worker_actor =
    caf::typed_actor<caf::replies_to<http_atom, shared<network_check>, std::string>::with<check_result>>;

struct prober_worker_state {
  static inline const char* name = "prober_worker";
};
prober_worker_actor::behavior_type prober_worker(stateful<prober_worker_state, prober_worker_actor::base>* self) {
  tell_state(self, [] { return api::json::object{}; });
  return {[](http_atom, const shared<network_check>& check, const std::string& redirect) {
    tracing::set_work(tracing::category::outside);
    return carry_out(*check, redirect);
  }};
}

struct socket_prober_state {
  static inline const char* name = "socket_prober";
  using self_pointer = stateful<socket_prober_state, prober_actor::base>*;
  using promise = response_promise<check_result>;
  explicit socket_prober_state(self_pointer s) : self(s) {}

  struct worker {
    prober_worker_actor handle;
    std::size_t pending = 0;
  };
  struct open_check {
    plain_check check;
    promise response;
    tracing::context cause;
  };

  void start(const shared<network_check>& check, const promise& response) {
    constexpr std::size_t open_max = 1'024;
    auto plain = open.size() < open_max ? plain_check::start(check) : std::nullopt;
    if (!plain) return run_on_worker(check, "", response);
    open_check started{std::move(*plain), response, tracing::current()};
    if (started.check.is_done()) return finish(started);
    if (open.empty()) poll_later();
    open.push_back(std::move(started));
  }

  void poll_later() {
    const tracing::scope untraced({}, "poll_checks");
    self->defer("poll_checks", [this] { poll_checks(); });
  }

  /// Responses arrive one by one, and a message for each round would cost more than the round.
  void poll_checks() {
    constexpr int rounds_max = 32;
    poll_once();
    for (int i = 1; i < rounds_max && !open.empty() && self->mailbox().empty(); ++i)
      poll_once();
    if (!open.empty()) poll_later();
  }

  /// A message cannot interrupt the wait, so it is short. The timeout of a new check starts only after it.
  void poll_once() {
    constexpr int wait_ms = 20;
    std::vector<pollfd> sockets;
    sockets.reserve(open.size());
    for (const auto& each : open)
      sockets.push_back(each.check.awaited());
    ::poll(sockets.data(), sockets.size(), self->mailbox().empty() ? wait_ms : 0);
    const wakeup_batch batch(self->system());
    auto polled = sockets.begin();
    for (auto& each : open)
      each.check.advance((polled++)->revents);
    for (const auto& each : open)
      if (each.check.is_done()) finish(each);
    open.remove_if([](const open_check& each) { return each.check.is_done(); });
  }

  void finish(const open_check& done) {
    const tracing::scope traced(done.cause, "check", tracing::category::outside);
    if (const auto result = done.check.result())
      done.response.deliver(*result);
    else
      run_on_worker(share(done.check.remainder()), done.check.received(), done.response);
  }

  /// Returns an idle worker, which may be new. At the limit, returns the least busy one.
  worker& choose_worker() {
    const auto best = std::ranges::min_element(workers, {}, &worker::pending);
    if (best != workers.end() && (best->pending == 0 || workers.size() >= workers_max)) return *best;
    workers.push_back({spawn_blocking(*self, *env, prober_worker)});
    self->link_to(workers.back().handle); // Without the link, the worker would never exit.
    return workers.back();
  }

  void run_on_worker(const shared<network_check>& check, const std::string& redirect, const promise& response) {
    auto* chosen = &choose_worker();
    const auto deliver = [this, chosen, response](const auto& outcome) {
      --chosen->pending;
      response.deliver(outcome);
      retire_timer.start(std::chrono::minutes(1));
    };
    ++chosen->pending;
    const auto timeout = std::chrono::microseconds(check->timeout_us) + std::chrono::minutes(1);
    self->request(chosen->handle, timeout, http_atom::value, check, redirect)
        .then([deliver](const check_result& result) { deliver(result); },
              [deliver](caf::error& error) { deliver(error); });
  }

  void retire_idle_workers() {
    workers.remove_if([this](const worker& each) {
      if (each.pending != 0) return false;
      self->unlink_from(each.handle);
      self->send_exit(each.handle, caf::exit_reason::user_shutdown);
      return true;
    });
  }

  self_pointer self;
  environment_ptr env;
  std::size_t workers_max = 0;
  std::list<worker> workers;
  std::list<open_check> open; ///< One call of `poll_checks` is pending unless this is empty.
  actor_timer retire_timer{self->core(), "retire_workers", [this] { retire_idle_workers(); }};
};

prober_actor::behavior_type socket_prober(socket_prober_state::self_pointer self, const environment_ptr& env,
                                          std::size_t workers_max) {
  auto& s = self->state;
  s.env = env;
  s.workers_max = workers_max;
  tell_state(self, [&s] {
    return api::json::object{{"workers", listed(s.workers, [](auto& w) { return w.handle.id(); })},
                             {"openChecks", s.open.size()}};
  });
  return {[self](http_atom, const shared<network_check>& check) -> caf::result<check_result> {
    const auto response = self->make_promise<check_result>();
    self->state.start(check, response);
    return response;
  }};
}

} // namespace

prober_actor spawn_socket_prober(caf::actor_system& system, environment_ptr env, std::size_t workers_max) {
  const auto& threads = *env;
  return spawn_blocking(system, threads, socket_prober, std::move(env), workers_max);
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
