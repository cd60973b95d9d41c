#pragma once
#include "actors/framework/base/activation.hpp"
#include "actors/framework/base/deadlines.hpp"
#include "actors/framework/base/monitors.hpp"
#include "actors/framework/base/probe.hpp"
#include "actors/framework/base/timers.hpp"
#include <caf/fwd.hpp>
#include <caf/invoke_message_result.hpp>
#include <caf/message_priority.hpp>
#include <caf/timespan.hpp>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace troupe::actors {

/// The part of every actor that does not depend on its type, so that it is compiled once: stats, request timeouts,
/// exception handling, sending and dependencies.
class actor_core {
public:
  actor_core(caf::scheduled_actor& self, const insight& inside);
  actor_core(const actor_core&) = delete;
  actor_core& operator=(const actor_core&) = delete;
  ~actor_core();

  [[nodiscard]] caf::scheduled_actor& self() const { return self_; }
  /// This actor as the untyped handle that subscription messages carry.
  [[nodiscard]] caf::actor subscriber() const;
  [[nodiscard]] probe& stats() { return probe_; }
  /// Whether an exception has stopped the actor.
  [[nodiscard]] bool crashed() const { return crashed_; }

  [[nodiscard]] tracing::span_buffer& spans() const { return *spans_; }
  /// Makes this actor the sender of everything that the thread sends while the result lives.
  [[nodiscard]] tracing::activation activate();
  /// Continues the trace of the code that spawned this actor.
  void resume_spawn_trace();

  caf::invoke_message_result consume(caf::mailbox_element& mail);
  /// Must see each message before it enters the mailbox. It runs on the sender's thread.
  void before_enqueue(caf::mailbox_element_ptr& mail);
  /// Releases everything that refers to the actor. It may be called more than once.
  void on_exit();
  void monitor(caf::abstract_actor* target) { monitors_.add(self_, target); }

  /// Runs `callback` in this actor after `delay`, unless the actor has exited. Traces show `name`, which is a literal.
  void after(const char* name, caf::timespan delay, std::function<void()> callback);
  /// Runs `callback` after the messages that are in the mailbox now.
  void defer(const char* name, std::function<void()> callback);

  // A null receiver drops a one-way message and fails a request.
  void send(caf::abstract_actor* to, caf::message message);
  /// Returns the ID of the response.
  caf::message_id request(caf::abstract_actor* to, caf::timespan timeout, caf::message_priority priority,
                          caf::message message);
  /// Returns the ID of an empty response that arrives after `delay`.
  caf::message_id timer(caf::timespan delay);
  /// Passes the current request on. `to` responds to the original caller.
  void delegate(caf::abstract_actor* to, caf::message message);

  using provider_callback = std::function<void(const caf::strong_actor_ptr&)>;
  /// Handles `(peer_atom, role, provider)` for one role, or stops to if `changed` is empty. See `dependencies`.
  void on_provider(std::string_view role, provider_callback changed);

private:
  bool handle_provider(const caf::type_erased_tuple& message);
  caf::invoke_message_result handle(caf::mailbox_element& mail);
  caf::invoke_message_result dispatch(caf::mailbox_element& mail);
  void resolve_response(caf::message_id id, message_stamp& stamp);
  caf::error crash(std::exception_ptr& thrown);

  caf::scheduled_actor& self_;
  probe probe_;
  deadlines deadlines_;
  timer_table timers_;
  monitor_set monitors_;
  std::map<std::string, provider_callback, std::less<>> providers_;
  std::shared_ptr<tracing::span_buffer> spans_;
  std::map<std::uint64_t, tracing::context> traced_requests_; ///< By request ID
  tracing::context spawn_cause_ = tracing::current();
  const char* kind_ = nullptr;
  bool crashed_ = false;
};

} // namespace troupe::actors
