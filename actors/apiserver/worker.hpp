#pragma once
#include "actors/apiserver/context.hpp"
#include "actors/apiserver/interface/http_exchange.hpp"
#include "actors/framework/base/completion.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/store/interface/shards.hpp"
#include <caf/actor_clock.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <map>
#include <memory>

namespace troupe::actors::apiserver {

using body_sent_atom = caf::atom_constant<caf::atom("body_sent")>;

/// The API, plus the messages that a worker receives from its own process.
using worker_actor = apiserver_actor::extend<
    /// An HTTP request. The response goes to its responder.
    caf::reacts_to<http_atom, http_exchange_ptr>,
    /// From the informers that feed admission, authorization and flow control.
    caf::reacts_to<changed_atom, shared<informer::update>>,
    /// From the shards actor.
    caf::reacts_to<changed_atom, shared<shards::shard_map>>,
    /// A long response has been sent. Fires the timer of `worker_env` that releases its seats.
    caf::reacts_to<body_sent_atom, std::uint64_t>>;

struct worker_parts;

struct worker_state {
  static inline const char* name = "apiserver";
  using self_pointer = stateful<worker_state, worker_actor::base>*;
  worker_state();
  ~worker_state();

  std::unique_ptr<worker_parts> parts;
};

worker_actor::behavior_type worker(worker_state::self_pointer self, context_ptr context,
                                   directory::directory_actor directory);

using callback = std::function<void()>;

/// Gives the classes of a worker their actor, configuration, clocks, timers and random numbers.
class worker_env {
public:
  /// The worker without its state.
  using actor = inspectable<worker_actor::base>;

  worker_env(actor& self, context_ptr context)
      : self_(self), context_(std::move(context)), engine_(context_->env->random()),
        random_([this] { return engine_(); }) {}
  worker_env(const worker_env&) = delete;
  worker_env& operator=(const worker_env&) = delete;

  [[nodiscard]] actor* self() const { return &self_; }
  [[nodiscard]] actor_core& core() const { return self_.core(); }
  [[nodiscard]] const server_context& config() const { return *context_; }
  [[nodiscard]] const context_ptr& shared_config() const { return context_; }
  [[nodiscard]] auto types() const { return context_->env->types(); }
  [[nodiscard]] api::time_point now() const { return context_->env->now(); }
  [[nodiscard]] std::chrono::steady_clock::time_point steady_now() const { return self_.clock().now(); }
  [[nodiscard]] const policies::strategy::random_source& random() const { return random_; }

  void after(caf::timespan delay, callback then) { add_timer(delay, std::move(then)); }
  /// Unlike `wait_for`, this counts in `pending_timers`.
  task<> sleep(caf::timespan delay) {
    completion<> elapsed;
    after(delay, elapsed.callback());
    co_await elapsed;
  }
  /// Starts a timeout and returns its ID. It usually outlasts its request, so it is not part of the trace.
  std::uint64_t start_timer(caf::timespan delay, callback then) {
    const tracing::scope untraced(tracing::context{}, "");
    return add_timer(delay, std::move(then));
  }
  /// Runs a timer's callback, unless it has already run.
  void fire(std::uint64_t timer) {
    if (auto entry = timers_.extract(timer)) entry.mapped()();
  }
  [[nodiscard]] std::size_t pending_timers() const { return timers_.size(); }

private:
  std::uint64_t add_timer(caf::timespan delay, callback then) {
    timers_.emplace(++last_timer_, std::move(then));
    self_.after("request_timer", delay, [this, timer = last_timer_] { fire(timer); });
    return last_timer_;
  }

  actor& self_;
  context_ptr context_;
  random_source engine_;
  policies::strategy::random_source random_;
  std::map<std::uint64_t, callback> timers_;
  std::uint64_t last_timer_ = 0;
};

} // namespace troupe::actors::apiserver
