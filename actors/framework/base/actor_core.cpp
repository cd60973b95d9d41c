#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/envelope.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/insight.hpp"
#include "actors/framework/base/observe.hpp"
#include "actors/framework/base/span_buffer.hpp"
#include "actors/framework/base/stamp.hpp"
#include "actors/framework/base/successor.hpp"
#include "policies/framework/invariant.hpp"
#include <algorithm>
#include <caf/actor.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message_view.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/sec.hpp>

namespace troupe::actors {

namespace {

/// Adds the duration of one handler to the actor's stats, also if the handler throws.
struct handler_timer {
  ~handler_timer() { stats.finish(message, stats_now_ns(), consumed); }

  probe& stats;
  handled_message message;
  bool consumed = true;
};

std::int64_t enqueued_ns(const message_stamp& stamp) {
  return std::chrono::nanoseconds(stamp.enqueued.time_since_epoch()).count();
}

handled_message stats_of_mail(const caf::mailbox_element& mail, const message_stamp& stamp) {
  handled_message result{};
  result.type = message_label(mail.content());
  result.sender_kind = stamp.sender.kind;
  result.sender = stamp.sender.id;
  result.sender_process = stamp.node ? process_key(stamp.node) : 0;
  result.started_ns = stats_now_ns();
  result.queue_ns = std::max<std::int64_t>(result.started_ns - enqueued_ns(stamp), 0);
  return result;
}

} // namespace

actor_core::actor_core(caf::scheduled_actor& self, const insight& inside)
    : self_(self), spans_(tracing::span_buffer::of(self.home_system())) {
  probe_.self = &self;
  probe_.id = self.id();
  probe_.parent = current_actor();
  probe_.inside = &inside;
  self.set_exception_handler([this](caf::scheduled_actor*, std::exception_ptr& thrown) { return crash(thrown); });
  self.set_error_handler(on_error);
  self.set_default_handler([](caf::scheduled_actor*, caf::message_view&) -> caf::result<caf::message> {
    return caf::sec::unexpected_message;
  });
}

actor_core::~actor_core() = default;

caf::actor actor_core::subscriber() const { return caf::actor_cast<caf::actor>(self_.ctrl()); }

caf::error actor_core::crash(std::exception_ptr& thrown) {
  crashed_ = true;
  return on_exception(&self_, thrown);
}

void actor_core::before_enqueue(caf::mailbox_element_ptr& mail) {
  timers_.substitute(self_, mail);
  auto& stamp = add_stamp(mail, *self_.ctrl());
  if (stamp.cause || !spans_->is_empty()) [[unlikely]]
    stamp.queued_ns = spans_->now_ns();
  // CAF does not pass stream messages to `consume`, so they would never count as handled.
  if (!mail->mid.is_stream_message()) probe_.note_enqueued(enqueued_ns(stamp));
}

tracing::activation actor_core::activate() {
  if (!kind_) kind_ = tracing::intern_kind(self_.name());
  return {*spans_, {probe_.id, kind_}};
}

void actor_core::resume_spawn_trace() { tracing::resume(spawn_cause_, "start"); }

/// A response runs in the trace of its request, whatever the responder was doing.
void actor_core::resolve_response(caf::message_id id, message_stamp& stamp) {
  if (std::exchange(stamp.is_resolved, true)) return;
  const auto sent = traced_requests_.extract(id.request_id().integer_value());
  if (!sent) {
    stamp.cause = {};
  } else if (sent.mapped().trace == stamp.cause.trace) {
    stamp.cause.age = std::max(stamp.cause.age, sent.mapped().age);
  } else {
    stamp.cause = sent.mapped();
    stamp.wait = stamp.node ? tracing::category::network : tracing::category::unknown;
  }
}

void actor_core::on_exit() {
  probe_table::instance().remove(&probe_);
  timers_.clear();
  monitors_.clear();
}

caf::invoke_message_result actor_core::consume(caf::mailbox_element& mail) {
  if (successor) [[unlikely]]
    release_successor(self_.home_system());
  if (probe_.attention.load(std::memory_order_relaxed) == 0) [[likely]]
    return handle(mail);
  if (const auto instead = intercept(probe_, mail)) return *instead;
  sighting seen(probe_, mail);
  const auto result = handle(mail);
  if (result == caf::invoke_message_result::skipped) seen.left();
  return result;
}

caf::invoke_message_result actor_core::handle(caf::mailbox_element& mail) {
  const current_actor_scope scope(probe_.id);
  auto* stamp = stamp_of(mail);
  invariant(stamp != nullptr, "each message is stamped before it enters a mailbox");
  handler_timer timer{probe_, stats_of_mail(mail, *stamp)};
  probe_.begin(timer.message);
  if (mail.mid.is_response()) resolve_response(mail.mid, *stamp);
  const auto active = activate();
  tracing::begin_handler(*stamp, timer.message.type);
  if (mail.mid.is_response() && deadlines_.arrived(self_, mail.mid)) return caf::invoke_message_result::consumed;
  if (mail.mid.is_async() && handle_provider(mail.content())) return caf::invoke_message_result::consumed;
  const auto result = dispatch(mail);
  timer.consumed = result != caf::invoke_message_result::skipped;
  if (!timer.consumed) tracing::discard_span();
  return result;
}

caf::invoke_message_result actor_core::dispatch(caf::mailbox_element& mail) {
  if (mail.sender.get() != self_.ctrl() || !mail.content().match_elements<scheduled_call>())
    return self_.scheduled_actor::consume(mail);
  // An actor outlives its call of quit() if it sends a request afterwards.
  if (self_.getf(caf::abstract_actor::is_shutting_down_flag)) return caf::invoke_message_result::dropped;
  if (probe_.inside->awaits_response(self_)) return caf::invoke_message_result::skipped;
  self_.current_mailbox_element(&mail);
  mail.content().get_as<scheduled_call>(0).run();
  return caf::invoke_message_result::consumed;
}

void actor_core::after(const char* name, caf::timespan delay, std::function<void()> callback) {
  timers_.add(self_, delay, caf::make_message_id(), make_envelope(scheduled_call{name, std::move(callback)}),
              tracing::timer_context(name));
}

void actor_core::defer(const char* name, std::function<void()> callback) {
  send(&self_, make_envelope(scheduled_call{name, std::move(callback)}));
}

void actor_core::on_provider(std::string_view role, provider_callback changed) {
  if (changed)
    providers_.insert_or_assign(std::string(role), std::move(changed));
  else
    providers_.erase(std::string(role));
}

bool actor_core::handle_provider(const caf::type_erased_tuple& message) {
  if (providers_.empty() || !message.match_elements<peer_atom, std::string, caf::strong_actor_ptr>()) return false;
  if (const auto found = providers_.find(message.get_as<std::string>(1)); found != providers_.end()) {
    const auto changed = found->second; // The callback may remove its own declaration.
    changed(message.get_as<caf::strong_actor_ptr>(2));
  }
  return true;
}

void actor_core::send(caf::abstract_actor* to, caf::message message) {
  if (!to) return;
  to->enqueue(make_mail(self_.ctrl(), caf::make_message_id(), std::move(message)), self_.context());
}

caf::message_id actor_core::request(caf::abstract_actor* to, caf::timespan timeout, caf::message_priority priority,
                                    caf::message message) {
  const auto id = self_.new_request_id(priority);
  if (tracing::is_active()) traced_requests_.emplace(id.request_id().integer_value(), tracing::current());
  const bool remote = to && to->node() != self_.node();
  if (to) {
    to->enqueue(make_mail(self_.ctrl(), id, std::move(message)), self_.context());
    probe_.asks(remote ? probe::elsewhere : to->id());
  } else {
    self_.eq_impl(id.response_id(), self_.ctrl(), self_.context(), caf::make_error(caf::sec::invalid_argument));
  }
  deadlines_.add(self_, id.response_id(), self_.clock().now() + timeout, remote ? to : nullptr);
  return id.response_id();
}

caf::message_id actor_core::timer(caf::timespan delay) {
  const auto id = self_.new_request_id(caf::message_priority::normal).response_id();
  timers_.add(self_, delay, id, caf::message(), tracing::timer_context(nullptr));
  return id;
}

void actor_core::delegate(caf::abstract_actor* to, caf::message message) {
  self_.delegate(to ? caf::actor_cast<caf::actor>(to->ctrl()) : caf::actor(), std::move(message));
}

} // namespace troupe::actors
