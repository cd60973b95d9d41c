#pragma once
#include <exception>
#include <pthread.h>
#include <spdlog/spdlog.h>
#include <string_view>

/// Exception boundaries of I/O threads. An exception that leaves a thread terminates the process.
namespace troupe::net {

/// Runs `action` and logs an exception that it throws. Returns false if it threw.
template <class Action> bool guarded(std::string_view component, Action&& action) noexcept {
  try {
    action();
    return true;
  } catch (const std::exception& error) {
    spdlog::error("{}: handler_threw what=\"{}\"", component, error.what());
  } catch (...) {
    spdlog::error("{}: handler_threw", component);
  }
  return false;
}

/// Runs an `io_context` until it stops, whatever its handlers throw. A handler that throws does not start its next
/// read or accept, so such handlers wrap their work in `guarded` as well. The thread is named after `component`.
template <class Context> void run_guarded(const char* component, Context& context) {
  ::pthread_setname_np(::pthread_self(), component);
  while (!guarded(component, [&] { context.run(); })) {
  }
}

/// `Callback` for a C library, which must not be unwound: it returns `Failure` instead of throwing.
template <auto Callback, auto Failure, class... Arguments> int c_callback(Arguments... arguments) {
  int result = Failure;
  guarded("callback", [&] { result = Callback(arguments...); });
  return result;
}

} // namespace troupe::net
