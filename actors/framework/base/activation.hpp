#pragma once
#include "actors/framework/base/tracing.hpp"

namespace troupe::actors {
struct message_stamp;
}

// How the framework drives tracing. Other code uses tracing.hpp.
namespace troupe::tracing {

/// What a thread is running.
struct thread_state {
  span_buffer* buffer = nullptr;
  sender_info actor{};
  const actors::message_stamp* message = nullptr;  ///< Null outside handlers
  const actors::message_stamp* delivery = nullptr; ///< See `delivery_scope`
  const char* type = "";
  std::int64_t started_ns = 0;
  open_span* running = nullptr;
  bool owns_running = false; ///< False if the span belongs to an outer scope
};
[[nodiscard]] thread_state& state_of_thread() noexcept;

/// Marks this thread as running an actor. The actor does not inherit the trace of the code that runs it.
class activation {
public:
  activation(span_buffer& buffer, sender_info actor) noexcept;
  ~activation();
  activation(const activation&) = delete;
  activation& operator=(const activation&) = delete;

private:
  thread_state outer_;
};

/// Starts the span of a handler, if its message is traced. The span ends with the current `activation`.
void begin_handler(const actors::message_stamp& message, const char* type);
/// Drops the span of a handler that has done nothing.
void discard_span() noexcept;
/// The context for a timer that starts now. `name` is null for the delay of a task.
[[nodiscard]] context timer_context(const char* name) noexcept;

} // namespace troupe::tracing
