#include "actors/framework/base/tracing.hpp"
#include "actors/framework/base/activation.hpp"
#include "actors/framework/base/span_buffer.hpp"
#include "actors/framework/base/stamp.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <array>
#include <exception>
#include <pthread.h>
#include <utility>

namespace troupe::tracing {

struct open_span {
  span data{};
  context inherited{}; ///< What its effects get, apart from the time
  int exceptions = std::uncaught_exceptions();
  bool has_untraced_timer = false;
};

namespace {

constinit thread_local thread_state traced_thread;

// A span adds 1 to the age of a context.
constexpr int max_context_age = 4'096, timer_age = 64, repeated_timer_age = 1'024;

const char* kind_of_thread() {
  std::array<char, 16> characters{};
  ::pthread_getname_np(::pthread_self(), characters.data(), characters.size());
  std::string_view name(characters.data());
  name = name.substr(0, name.find_last_not_of("0123456789-_. ") + 1);
  if (name == "caf.clock") return "timer";
  if (name == "caf.multiplexer") return "link";
  return name.empty() ? "thread" : intern_kind(name);
}

/// Marks the last span of a chain that has reached the maximum age. The detail of a milestone names its object.
void mark_end_of_chain(open_span& last) {
  if (last.data.milestone || (!last.has_untraced_timer && last.inherited.age < max_context_age)) return;
  constexpr std::string_view note = "(not traced further: the chain repeats or is too long)";
  auto& detail = last.data.detail;
  detail.resize(text::first_bytes(detail, span_buffer::max_text_bytes - note.size() - 1).size());
  detail.append(detail.empty() ? "" : " ").append(note);
}

void finish_running_span() noexcept {
  auto& state = traced_thread;
  auto* running = std::exchange(state.running, nullptr);
  if (!std::exchange(state.owns_running, false)) return;
  const std::unique_ptr<open_span> finished(running);
  finished->data.end_ns = state.buffer->now_ns();
  if (std::uncaught_exceptions() > finished->exceptions) finished->data.failed = true;
  mark_end_of_chain(*finished);
  state.buffer->add(std::move(finished->data));
}

/// When the wait that began at `since` ended. The handler's message spent the rest of the time in the mailbox.
std::int64_t end_of_span_wait(std::int64_t since, std::int64_t now) {
  const auto& state = traced_thread;
  if (!state.message || state.message->queued_ns == 0 || since >= state.started_ns) return now;
  return std::min(std::max(since, state.message->queued_ns), now);
}

/// What code that continues in this handler has waited for.
category wait_before_handler() {
  const auto* message = traced_thread.message;
  if (!message) return category::queue;
  if (message->node) return category::network;
  if (message->wait == category::timer) return category::timer;
  return message->sender.id == 0 ? category::outside : category::queue;
}

/// Branches of one trace can share a batch. Continuing in the wrong one would hide the steps that led to `saved`.
bool running_span_continues(const context& saved) {
  if (!traced_thread.running) return !saved;
  const auto& data = traced_thread.running->data;
  if (data.trace != saved.trace) return false;
  return data.wait == category::outside || data.work == category::outside ||
         !traced_thread.buffer->is_on_other_branch(data.id, saved);
}

} // namespace

thread_state& state_of_thread() noexcept { return traced_thread; }

sender_info current_sender() {
  if (traced_thread.actor.kind) return traced_thread.actor;
  thread_local const char* const kind = kind_of_thread();
  return {0, kind};
}

bool is_active() noexcept { return traced_thread.running != nullptr; }

context current() noexcept {
  if (!is_active()) return {};
  auto result = traced_thread.running->inherited;
  result.caused_ns = traced_thread.buffer->now_ns();
  return result;
}

context latest(const context& saved) noexcept { return running_span_continues(saved) ? current() : saved; }

void resume(const context& cause, const char* name, category wait) {
  finish_running_span();
  auto& state = traced_thread;
  if (!cause || !state.buffer || cause.age >= max_context_age) return;
  const auto id = state.buffer->open(cause);
  if (id == 0) return;
  const auto actor = current_sender();
  auto opened = std::make_unique<open_span>();
  opened->inherited = {cause.trace, id, 0, 0, static_cast<std::uint16_t>(cause.age + 1), cause.sampled};
  auto& data = opened->data;
  data.trace = cause.trace;
  data.id = id;
  data.parent = cause.span;
  data.actor = actor.id;
  data.actor_kind = actor.kind;
  data.name = text::first_bytes(name, span_buffer::max_text_bytes);
  data.caused_ns = cause.caused_ns;
  data.arrived_ns = cause.arrived_ns;
  data.start_ns = state.buffer->now_ns();
  data.queued_ns = end_of_span_wait(cause.arrived_ns != 0 ? cause.arrived_ns : cause.caused_ns, data.start_ns);
  data.wait = wait;
  state.running = opened.release();
  state.owns_running = true;
}

scope::scope() noexcept
    : outer_(traced_thread.running), owned_outer_(std::exchange(traced_thread.owns_running, false)),
      outer_buffer_(traced_thread.buffer) {}

scope::scope(const context& cause, const char* name, category wait) : scope() { resume(cause, name, wait); }

scope::scope(caf::actor_system& system, const context& cause, const char* name, category wait) : scope() {
  if (cause) {
    buffer_ = span_buffer::of(system);
    traced_thread.buffer = buffer_.get();
  }
  resume(cause, name, wait);
}

scope::scope(rejoin_tag, const context& saved, const char* name) : scope() {
  if (!running_span_continues(saved)) resume(saved, name, wait_before_handler());
}

scope::~scope() {
  finish_running_span();
  traced_thread.running = outer_;
  traced_thread.owns_running = owned_outer_;
  traced_thread.buffer = outer_buffer_;
}

void set_detail(std::string_view detail) {
  if (is_active()) traced_thread.running->data.detail = text::first_bytes(detail, span_buffer::max_text_bytes);
}

void set_work(category work) noexcept {
  if (is_active()) traced_thread.running->data.work = work;
}

void set_wait(category wait) noexcept {
  if (is_active()) traced_thread.running->data.wait = wait;
}

void set_failed() noexcept {
  if (is_active()) traced_thread.running->data.failed = true;
}

void milestone(const char* name, std::string_view detail) {
  const bool has_failed = is_active() && traced_thread.running->data.failed;
  const scope reached(current(), name, category::handler);
  if (has_failed) set_failed();
  set_detail(detail);
  if (is_active()) traced_thread.running->data.milestone = true;
}

bool has_causes() noexcept { return traced_thread.buffer && traced_thread.buffer->has_causes(); }

void note_cause(std::uint64_t key) {
  if (is_active()) traced_thread.buffer->add_cause(key, current());
}

context find_cause(std::uint64_t key) { return has_causes() ? traced_thread.buffer->find_cause(key) : context{}; }

activation::activation(span_buffer& buffer, sender_info actor) noexcept
    : outer_(std::exchange(traced_thread, thread_state{&buffer, actor})) {}

activation::~activation() {
  finish_running_span();
  traced_thread = outer_;
}

void begin_handler(const actors::message_stamp& message, const char* type) {
  auto& state = traced_thread;
  state.message = &message;
  state.type = type;
  if (!message.cause && state.buffer->is_empty()) [[likely]]
    return;
  state.started_ns = state.buffer->now_ns();
  state.buffer->expire(state.started_ns);
  if (*type == '\0') type = message.wait == category::timer ? "wait" : "response";
  resume(message.cause, type, message.wait);
}

void discard_span() noexcept {
  auto* running = std::exchange(traced_thread.running, nullptr);
  if (std::exchange(traced_thread.owns_running, false)) delete running;
}

context timer_context(const char* name) noexcept {
  auto result = current();
  if (!result) return result;
  const bool repeats = name && std::string_view(name) == traced_thread.type;
  result.age = static_cast<std::uint16_t>(result.age + (repeats ? repeated_timer_age : timer_age));
  if (result.age >= max_context_age) traced_thread.running->has_untraced_timer = true;
  return result;
}

} // namespace troupe::tracing
