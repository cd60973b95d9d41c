#pragma once
#include <caf/error.hpp>
#include <coroutine>
#include <exception>
#include <functional>
#include <optional>
#include <stdexcept>
#include <utility>
#include <vector>

// Coroutines for chains of requests. A task runs only inside its actor's handlers, so it needs no locks, and the
// simulation stays deterministic. docs/internals/actors.md has the rules for writing one.
namespace troupe::actors {

/// Thrown by `co_await` on a request that failed or timed out.
class request_error : public std::runtime_error {
public:
  explicit request_error(caf::error cause);
  [[nodiscard]] const caf::error& cause() const noexcept { return cause_; }

private:
  caf::error cause_;
};

/// Thrown by `co_await` on a request once the condition given to `task::cancel_if` is true.
struct task_cancelled {};

namespace internal {

/// The part of a coroutine's promise that does not depend on its result. Frames form a chain up to the root task.
class task_frame {
public:
  struct resume_parent {
    [[nodiscard]] bool await_ready() const noexcept { return false; }
    std::coroutine_handle<> await_suspend(std::coroutine_handle<>) const noexcept { return parent; }
    void await_resume() const noexcept {}

    std::coroutine_handle<> parent;
  };

  task_frame();
  ~task_frame();
  task_frame(const task_frame&) = delete;
  task_frame& operator=(const task_frame&) = delete;

  std::suspend_always initial_suspend() const noexcept { return {}; }
  resume_parent final_suspend() const noexcept;
  void unhandled_exception() noexcept;

  /// Runs this frame until it ends or waits. Returns true if it waits, and then `parent` must wait too.
  bool run_below(task_frame& parent);
  /// Continues this frame. If that ends the root task, destroys it and rethrows its exception.
  void resume();
  /// Destroys the whole chain without running it further.
  void abandon();

  void cancel_if(std::function<bool()> condition) { cancel_if_ = std::move(condition); }
  [[nodiscard]] bool cancelled() const;
  void rethrow_failure() const;

protected:
  std::coroutine_handle<> handle_;

private:
  task_frame& root();

  task_frame* parent_ = nullptr;
  bool parent_waits_ = false;
  std::function<bool()> cancel_if_;
  std::exception_ptr failure_;
};

template <class T> struct task_result : task_frame {
  void return_value(T result) { value.emplace(std::move(result)); }
  std::optional<T> value;
};

template <> struct task_result<void> : task_frame {
  void return_void() const noexcept {}
};

} // namespace internal

/// A coroutine that starts when another task awaits it, or when it is passed to `start_task`.
template <class T = void> class [[nodiscard]] task {
public:
  struct promise_type : internal::task_result<T> {
    task get_return_object() {
      const auto handle = std::coroutine_handle<promise_type>::from_promise(*this);
      this->handle_ = handle;
      return task(handle);
    }
  };

  task(task&& other) noexcept : handle_(std::exchange(other.handle_, {})) {}
  task& operator=(task&&) = delete;
  ~task() {
    if (handle_) handle_.destroy();
  }

  /// Checks `condition` whenever a response arrives for this task or one that it awaits. If it is true, that
  /// `co_await` throws `task_cancelled`.
  void cancel_if(std::function<bool()> condition) { handle_.promise().cancel_if(std::move(condition)); }

  [[nodiscard]] bool await_ready() const noexcept { return false; }
  template <class Promise> bool await_suspend(std::coroutine_handle<Promise> parent) const {
    return handle_.promise().run_below(parent.promise());
  }
  T await_resume() const {
    handle_.promise().rethrow_failure();
    if constexpr (!std::is_void_v<T>) return std::move(handle_.promise().value.value());
  }

private:
  friend void start_task(task<> root);
  explicit task(std::coroutine_handle<promise_type> handle) : handle_(handle) {}

  std::coroutine_handle<promise_type> handle_;
};

/// Runs a task until it first waits. From then on the current actor owns it. An exception that leaves the task stops
/// the actor, as one from a handler does.
void start_task(task<> root);

/// Runs tasks concurrently, and ends when all have ended. Then rethrows the first exception, if there was one. The
/// tasks may refer to variables of the caller, and share its `cancel_if` condition.
task<> when_all(std::vector<task<>> tasks);

} // namespace troupe::actors
