#include "actors/framework/base/task.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/tracing.hpp"
#include <memory>

namespace troupe::actors {

request_error::request_error(caf::error cause) : std::runtime_error(text_of(cause)), cause_(std::move(cause)) {}

void start_task(task<> root) { std::exchange(root.handle_, {}).promise().resume(); }

namespace {

/// Shared by the branches of one `when_all`. Owns the waiting task, so that a stopped actor destroys it last.
struct task_group {
  ~task_group() {
    if (waiting) waiting->abandon();
  }

  std::size_t running = 0;
  internal::task_frame* waiting = nullptr;
};

task<> run_branch(task<>& branch, std::exception_ptr& first_failure, std::shared_ptr<task_group> group) {
  try {
    auto owned = std::move(branch);
    co_await owned;
  } catch (...) {
    if (!first_failure) first_failure = std::current_exception();
  }
  if (--group->running == 0 && group->waiting) std::exchange(group->waiting, nullptr)->resume();
}

struct group_awaiter {
  [[nodiscard]] bool await_ready() const noexcept { return tasks.empty(); }
  bool await_suspend(std::coroutine_handle<task<>::promise_type> waiting) const {
    const auto group = std::make_shared<task_group>();
    group->running = tasks.size();
    for (auto& each : tasks) {
      auto branch = run_branch(each, first_failure, group);
      branch.cancel_if([waiting] { return waiting.promise().cancelled(); });
      start_task(std::move(branch));
    }
    if (group->running > 0) group->waiting = &waiting.promise();
    return group->running > 0;
  }
  void await_resume() const noexcept {}

  std::vector<task<>>& tasks;
  std::exception_ptr& first_failure;
};

} // namespace

task<> when_all(std::vector<task<>> tasks) {
  std::exception_ptr first_failure;
  const group_awaiter all{tasks, first_failure};
  co_await all;
  if (first_failure) std::rethrow_exception(first_failure);
}

namespace internal {

task_frame::task_frame() = default;

task_frame::~task_frame() = default;

task_frame::resume_parent task_frame::final_suspend() const noexcept {
  if (parent_waits_) return {parent_->handle_};
  return {std::noop_coroutine()};
}

void task_frame::unhandled_exception() noexcept { failure_ = std::current_exception(); }

// A frame that ends without waiting returns to its caller. A transfer between coroutines is not always a tail
// call, so a long loop of such frames would otherwise overflow the stack.
bool task_frame::run_below(task_frame& parent) {
  parent_ = &parent;
  handle_.resume();
  parent_waits_ = !handle_.done();
  return parent_waits_;
}

void task_frame::resume() {
  const tracing::scope traced; // A task that changes its trace must not change that of its caller.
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
