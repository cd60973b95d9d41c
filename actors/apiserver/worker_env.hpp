#pragma once
#include "actors/apiserver/worker.hpp"
#include "actors/framework/base/completion.hpp"
#include <caf/actor_clock.hpp>
#include <functional>
#include <map>

namespace troupe::actors::apiserver {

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

  void after(caf::timespan delay, callback then) { start_timer(delay, std::move(then)); }
  /// Unlike `wait_for`, this counts in `pending_timers`.
  task<> sleep(caf::timespan delay) {
    completion<> elapsed;
    after(delay, elapsed.callback());
    co_await elapsed;
  }
  /// Returns the ID of the timer.
  std::uint64_t start_timer(caf::timespan delay, callback then) {
    timers_.emplace(++last_timer_, std::move(then));
    self_.after("request_timer", delay, [this, timer = last_timer_] { fire(timer); });
    return last_timer_;
  }
  /// Runs a timer's callback, unless it has already run.
  void fire(std::uint64_t timer) {
    if (auto entry = timers_.extract(timer)) entry.mapped()();
  }
  [[nodiscard]] std::size_t pending_timers() const { return timers_.size(); }

private:
  actor& self_;
  context_ptr context_;
  random_source engine_;
  policies::strategy::random_source random_;
  std::map<std::uint64_t, callback> timers_;
  std::uint64_t last_timer_ = 0;
};

} // namespace troupe::actors::apiserver
