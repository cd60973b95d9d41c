#pragma once
#include "policies/framework/tracing/context.hpp"
#include <string>

namespace troupe::tracing {

/// One uninterrupted piece of work, such as a handler, with the wait that came before it. The parent is its latest
/// cause, so the chain of parents is the critical path to it. A span has no contents of messages or objects.
struct span {
  trace_id trace{};
  std::uint64_t id = 0, parent = 0;
  std::uint64_t actor = 0;  ///< 0 on a thread that is not an actor
  std::string actor_kind{}; ///< Or the name of that thread
  std::string name{};       ///< A message type, or the name of a scope
  std::string detail{};     ///< Such as "deployments.apps/default/web", or the name of a webhook
  bool milestone = false;   ///< A result that users wait for, at which a critical path can end
  bool failed = false;

  // The times are in order. All but the first are on the monotonic clock of the span's host.
  std::int64_t caused_ns = 0;  ///< On the clock of the parent's host
  std::int64_t arrived_ns = 0; ///< Ends the time in the network. 0 if the parent is local.
  std::int64_t queued_ns = 0;  ///< Ends `wait`, and starts the time in the mailbox
  std::int64_t start_ns = 0, end_ns = 0;
  category wait = category::queue;
  category work = category::handler;
};

} // namespace troupe::tracing
