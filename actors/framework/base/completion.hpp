#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/framework/base/tracing.hpp"
#include "policies/framework/invariant.hpp"
#include <memory>
#include <variant>

namespace troupe::actors {

/// Lets a task wait for an event in its own actor, such as its turn in a queue. Pass `callback()` to the source of the
/// event, then await this once. The callback owns the waiting task, so an actor that stops destroys both.
template <class T = std::monostate> class completion {
public:
  completion() = default;
  completion(const completion&) = delete;
  completion& operator=(const completion&) = delete;

  /// The callback may run before the task waits.
  [[nodiscard]] auto callback() const {
    return [target = owner_](auto... value) {
      target->value.emplace(std::move(value)...);
      if (!target->waiting) return;
      const tracing::scope traced(tracing::rejoin, target->cause, "resume");
      std::exchange(target->waiting, nullptr)->resume();
    };
  }

  [[nodiscard]] bool await_ready() const noexcept { return slot_->value.has_value(); }
  template <class Promise> void await_suspend(std::coroutine_handle<Promise> waiting) {
    invariant(owner_.use_count() > 1, "a task waits only for a callback that can still run");
    slot_->waiting = &waiting.promise();
    slot_->cause = tracing::current();
    owner_.reset();
  }
  T await_resume() const { return std::move(slot_->value.value()); }

private:
  struct slot {
    ~slot() {
      if (waiting) waiting->abandon();
    }
    std::optional<T> value;
    internal::task_frame* waiting = nullptr;
    tracing::context cause;
  };

  std::shared_ptr<slot> owner_ = std::make_shared<slot>();
  slot* slot_ = owner_.get();
};

} // namespace troupe::actors
