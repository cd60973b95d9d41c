#include "actors/framework/base/task.hpp"
#include "actors/framework/base/error.hpp"

namespace troupe::actors {

request_error::request_error(caf::error cause) : std::runtime_error(text_of(cause)), cause_(std::move(cause)) {}

void start_task(task<> root) { std::exchange(root.handle_, {}).promise().resume(); }

namespace internal {

task_frame::task_frame() = default;

task_frame::~task_frame() = default;

task_frame::resume_parent task_frame::final_suspend() const noexcept {
  if (parent_waits_) return {parent_->handle_};
  return {std::noop_coroutine()};
}

void task_frame::unhandled_exception() noexcept { failure_ = std::current_exception(); }

// A frame that ends without waiting returns to its caller. Unoptimized GCC makes no tail call for a transfer between
// coroutines, so a long loop of such frames would otherwise overflow the stack.
bool task_frame::run_below(task_frame& parent) {
  parent_ = &parent;
  handle_.resume();
  parent_waits_ = !handle_.done();
  return parent_waits_;
}

void task_frame::resume() {
  auto& outermost = root();
  handle_.resume(); // This frame may be destroyed by now.
  if (!outermost.handle_.done()) return;
  const auto failure = outermost.failure_;
  outermost.abandon();
  if (failure) std::rethrow_exception(failure);
}

void task_frame::abandon() {
  const auto outermost = root().handle_;
  outermost.destroy();
}

bool task_frame::cancelled() const { return (cancel_if_ && cancel_if_()) || (parent_ && parent_->cancelled()); }

void task_frame::rethrow_failure() const {
  if (failure_) std::rethrow_exception(failure_);
}

task_frame& task_frame::root() { return parent_ ? parent_->root() : *this; }

} // namespace internal

} // namespace troupe::actors
