#pragma once
#include "policies/framework/tracing/context.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/fwd.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message.hpp>
#include <caf/timespan.hpp>
#include <functional>
#include <map>
#include <memory>
#include <mutex>

namespace troupe::actors {

class actor_core;

/// The message behind `after` and `defer`. The actor's core handles it, so it is not part of any interface.
struct scheduled_call {
  const char* name = ""; ///< A literal, which traces show as the type of the message
  std::function<void()> run;
};

/// A timer that can be restarted and canceled. It belongs to an actor's state, and its callback runs in that actor.
/// Destroying it cancels it.
class actor_timer {
public:
  actor_timer(actor_core& owner, const char* name, std::function<void()> callback)
      : owner_(owner), call_{name, std::move(callback)} {}
  actor_timer(const actor_timer&) = delete;
  actor_timer& operator=(const actor_timer&) = delete;

  /// Replaces a pending call.
  void restart(caf::timespan delay);
  /// Does nothing if a call is pending.
  void start(caf::timespan delay);
  void cancel() { pending_.reset(); }
  /// False while the callback runs.
  [[nodiscard]] bool is_pending() const { return pending_ != nullptr; }

private:
  actor_core& owner_;
  scheduled_call call_;
  std::shared_ptr<bool> pending_;
};

/// The delayed messages that an actor sends to itself.
///
/// CAF's clock keeps a delayed message and its receiver until the message is due, even if the receiver has exited. It
/// does cancel an actor's request timeouts. So the clock gets a request timeout, and the message waits here.
class timer_table {
public:
  /// The actor receives `content` with the ID `id` after `delay`.
  void add(caf::scheduled_actor& self, caf::timespan delay, caf::message_id id, caf::message content,
           const tracing::context& cause);
  /// If `mail` is the timeout of a timer, replaces it with the timer's message. Any thread can call this.
  void substitute(caf::scheduled_actor& self, caf::mailbox_element_ptr& mail);
  void clear();

private:
  std::mutex mutex_;
  std::map<std::uint64_t, caf::mailbox_element_ptr> pending_;
};

} // namespace troupe::actors

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::scheduled_call)
