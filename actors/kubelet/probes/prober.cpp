#include "actors/kubelet/probes/prober.hpp"
#include "actors/framework/base/caller.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/ticks.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/kubelet/probes/http_fetch.hpp"
#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <deque>
#include <list>
#include <set>
#include <vector>

namespace troupe::actors::kubelet {

/// A check that needs a thread.
struct blocking_check {
  shared<network_check> check;
  std::string redirect;
  std::stop_token stop{};
};

} // namespace troupe::actors::kubelet

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::kubelet::blocking_check)

namespace troupe::actors::kubelet {

namespace {

/// Runs `carry_out`.
using prober_worker_actor = caf::typed_actor<caf::replies_to<http_atom, blocking_check>::with<check_result>>;

struct prober_worker_state {
  static inline const char* name = "prober_worker";
};
prober_worker_actor::behavior_type prober_worker(stateful<prober_worker_state, prober_worker_actor::base>* self) {
  tell_state(self, [] { return api::json::object{}; });
  return {[](http_atom, const blocking_check& job) {
    tracing::set_work(tracing::category::outside);
    auto result = carry_out(*job.check, job.redirect, job.stop);
    if (result.success || !job.stop.stop_requested()) return result;
    return check_result{.output = "the check was interrupted, because the node has too many slow ones",
                        .errored = true};
  }};
}

struct socket_prober_state {
  static inline const char* name = "socket_prober";
  using self_pointer = stateful<socket_prober_state, prober_actor::base>*;
  using promise = response_promise<check_result>;
  explicit socket_prober_state(self_pointer s) : self(s) {}

  struct worker {
    prober_worker_actor handle;
    bool is_busy = false;
    caf::actor_id caller = 0;
    caf::actor_clock::time_point started{};
    std::stop_source stop{};
  };
  struct queued_check {
    blocking_check job;
    promise response;
    caf::actor_id caller = 0;
    tracing::context cause;
  };
  struct open_check {
    plain_check check;
    promise response;
    tracing::context cause;
    caf::actor_id caller = 0;
  };

  caf::actor_id monitor_caller() {
    const auto caller = caller_id(*self);
    if (caller != 0 && callers.insert(caller).second) self->monitor(self->current_sender());
    return caller;
  }

  void start(const shared<network_check>& check, const promise& response, caf::actor_id caller) {
    constexpr std::size_t open_max = 1'024;
    auto plain = open.size() < open_max ? plain_check::start(check) : std::nullopt;
    if (!plain) return enqueue({check, ""}, response, caller);
    open_check started{std::move(*plain), response, tracing::current(), caller};
    if (started.check.is_done()) return finish(started);
    if (!std::exchange(is_polling, true)) poll_later();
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
    is_polling = !open.empty();
    if (is_polling) poll_later();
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
      enqueue({share(done.check.remainder()), done.check.received()}, done.response, done.caller);
  }

  void enqueue(blocking_check job, const promise& response, caf::actor_id caller) {
    queue.push_back({std::move(job), response, caller, tracing::current()});
    dispatch();
  }

  /// Returns null at the limit.
  worker* idle_worker() {
    if (const auto idle = std::ranges::find(workers, false, &worker::is_busy); idle != workers.end()) return &*idle;
    if (workers.size() >= workers_max) return nullptr;
    workers.push_back({spawn_blocking(*self, *env, prober_worker)});
    self->link_to(workers.back().handle); // Without the link, the worker would never exit.
    return &workers.back();
  }

  void dispatch() {
    while (!queue.empty()) {
      auto* idle = idle_worker();
      if (!idle) return interrupt_slow_checks();
      run_on(*idle, std::move(queue.front()));
      queue.pop_front();
    }
  }

  /// A pod chooses its own timeouts, so a few pods could otherwise keep all workers.
  void interrupt_slow_checks() {
    constexpr std::chrono::seconds guaranteed_time{2};
    const auto now = self->clock().now();
    auto needed = queue.size();
    for (auto& each : workers) {
      if (needed == 0 || now - each.started < guaranteed_time) continue;
      each.stop.request_stop();
      --needed;
    }
    queue_timer.start(std::chrono::milliseconds(500));
  }

  void run_on(worker& chosen, queued_check next) {
    const tracing::scope traced(tracing::rejoin, next.cause, "check");
    chosen = {chosen.handle, true, next.caller, self->clock().now()};
    next.job.stop = chosen.stop.get_token();
    const auto deliver = [this, &chosen, response = next.response](const auto& outcome) {
      chosen.is_busy = false;
      response.deliver(outcome);
      retire_timer.start(std::chrono::minutes(1));
      dispatch();
    };
    const auto timeout = std::chrono::microseconds(next.job.check->timeout_us) + std::chrono::minutes(1);
    self->request(chosen.handle, timeout, http_atom::value, std::move(next.job))
        .then([deliver](const check_result& result) { deliver(result); },
              [deliver](caf::error& error) { deliver(error); });
  }

  /// The caller has exited, so its checks get no response.
  void cancel_checks_of(caf::actor_id caller) {
    callers.erase(caller);
    open.remove_if([&](const open_check& each) { return each.caller == caller; });
    std::erase_if(queue, [&](const queued_check& each) { return each.caller == caller; });
    for (auto& each : workers)
      if (each.is_busy && each.caller == caller) each.stop.request_stop();
  }

  void retire_idle_workers() {
    workers.remove_if([this](const worker& each) {
      if (each.is_busy) return false;
      self->unlink_from(each.handle);
      self->send_exit(each.handle, caf::exit_reason::user_shutdown);
      return true;
    });
  }

  self_pointer self;
  environment_ptr env;
  std::size_t workers_max = 0;
  std::list<worker> workers;
  std::list<open_check> open;
  bool is_polling = false;         ///< A call of `poll_checks` is pending.
  std::deque<queued_check> queue;  ///< Each probe or hook has at most one check here.
  std::set<caf::actor_id> callers; ///< They are monitored.
  actor_timer queue_timer{self->core(), "dispatch_checks", [this] { dispatch(); }};
  actor_timer retire_timer{self->core(), "retire_workers", [this] { retire_idle_workers(); }};
};

prober_actor::behavior_type socket_prober(socket_prober_state::self_pointer self, const environment_ptr& env,
                                          std::size_t workers_max) {
  auto& s = self->state;
  s.env = env;
  s.workers_max = workers_max;
  tell_state(self, [&s] {
    return api::json::object{{"workers", listed(s.workers, [](auto& w) { return w.handle.id(); })},
                             {"openChecks", s.open.size()},
                             {"queuedChecks", s.queue.size()}};
  });
  self->set_down_handler([&s](caf::down_msg& down) { s.cancel_checks_of(down.source.id()); });
  return {[self](http_atom, const shared<network_check>& check) -> caf::result<check_result> {
    const auto caller = self->state.monitor_caller();
    const auto response = self->make_promise<check_result>();
    self->state.start(check, response, caller);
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
