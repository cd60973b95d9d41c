#pragma once
#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/base/blocking_actor.hpp"
#include "actors/framework/base/handle.hpp"
#include "actors/framework/base/insight.hpp"
#include "actors/framework/base/observe.hpp"
#include "actors/framework/base/promise.hpp"
#include "actors/framework/base/response.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/successor.hpp"
#include <caf/default_attachable.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message_view.hpp>
#include <caf/sec.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <chrono>

#ifdef __SANITIZE_THREAD__ // The library is not instrumented: tell the sanitizer about the hand-over of mail.
extern "C" void __tsan_acquire(void*);
extern "C" void __tsan_release(void*);
#define TROUPE_ACQUIRE(p) __tsan_acquire(p)
#define TROUPE_RELEASE(p) __tsan_release(p)
#else
#define TROUPE_ACQUIRE(p) (void)0
#define TROUPE_RELEASE(p) (void)0
#endif

namespace troupe::actors {

/// Adds an `actor_core` to a CAF actor class, and replaces its sending functions with ones that use envelopes. Every
/// actor is one: its function takes `stateful<my_state>*` or `stateful<my_state, my_actor::base>*` as `self`.
template <class Base> class inspectable : public Base {
public:
  explicit inspectable(caf::actor_config& config) : Base(config), core_(*this, inside) {
    if (this->getf(caf::abstract_actor::is_detached_flag)) move_to_blocking_pool(*this);
  }

  [[nodiscard]] actor_core& core() { return core_; }

  template <class Handle, class... Ts> void send(const Handle& to, Ts&&... fields) {
    check_one_way<Handle, Ts...>();
    core_.send(internal::receiver(to), make_envelope(std::forward<Ts>(fields)...));
  }

  /// Use `after` or an `actor_timer`.
  template <class... Ts> void delayed_send(Ts&&...) = delete;

  /// Sends to a handle that has no type because it came in a released message, such as a subscription.
  template <class... Ts> void send_untyped(const caf::actor& to, Ts&&... fields) {
    core_.send(internal::receiver(to), make_envelope(std::forward<Ts>(fields)...));
  }

  /// See `actor_core`.
  void after(const char* label, caf::timespan delay, std::function<void()> callback) {
    core_.after(label, delay, std::move(callback));
  }
  void defer(const char* label, std::function<void()> callback) { core_.defer(label, std::move(callback)); }

  template <caf::message_priority Priority = caf::message_priority::normal, class Handle, class... Ts>
  auto request(const Handle& to, caf::timespan timeout, Ts&&... fields) {
    return send_request<Priority>(core_, to, timeout, std::forward<Ts>(fields)...);
  }

  template <class Handle, class... Ts> auto delegate(const Handle& to, Ts&&... fields) {
    static_assert(internal::signature<Handle, Ts...>::valid, "the receiver does not accept this message");
    core_.delegate(internal::receiver(to), make_envelope(std::forward<Ts>(fields)...));
    return typename internal::signature<Handle, Ts...>::delegated_type();
  }

  template <class Handle> void monitor(const Handle& target) {
    core_.monitor(caf::actor_cast<caf::abstract_actor*>(target));
  }

  /// Defers the response to the current request.
  template <class... Ts> response_promise<Ts...> make_promise() { return response_promise<Ts...>(core_); }
  untyped_promise make_untyped_promise() { return untyped_promise(core_); }
  /// Responds to the current request with the result of a task. The handler returns what this returns.
  template <class T> caf::result<T> respond_with(task<T> work) {
    const auto promise = make_promise<T>();
    start_task(deliver_result(std::move(work), promise));
    return promise;
  }

  void launch(caf::execution_unit* unit, bool lazy, bool hide) override {
    probe_table::instance().add(&core_.stats());
    TROUPE_RELEASE(this);
    Base::launch(unit_or_pool(unit), lazy, hide);
  }

  void initialize() override {
    const auto active = core_.activate();
    core_.resume_spawn_trace();
    Base::initialize();
  }

  using Base::enqueue;
  void enqueue(caf::mailbox_element_ptr mail, caf::execution_unit* unit) override {
    core_.before_enqueue(mail);
    TROUPE_RELEASE(this);
    Base::enqueue(std::move(mail), unit_or_pool(unit));
  }

  caf::resumable::resume_result resume(caf::execution_unit* unit, std::size_t max_throughput) override {
    TROUPE_ACQUIRE(this);
    current_actor_scope scope(core_.stats().id);
    const auto active = core_.activate();
    auto result = Base::resume(unit, max_throughput);
    TROUPE_RELEASE(this);
    return result;
  }

  using Base::consume;
  caf::invoke_message_result consume(caf::mailbox_element& mail) override {
    TROUPE_ACQUIRE(this);
    return core_.consume(mail);
  }

  bool cleanup(caf::error&& reason, caf::execution_unit* unit) override {
    core_.on_exit();
    return Base::cleanup(std::move(reason), unit);
  }

  void on_destroy() override {
    TROUPE_ACQUIRE(this);
    core_.on_exit();
    Base::on_destroy();
  }

private:
  caf::execution_unit* unit_or_pool(caf::execution_unit* unit) const {
    return this->getf(pooled_actor_flag) ? blocking_pool_of(*this) : unit;
  }

  /// The response to a one-way message goes to the sender's behavior, so a typed sender must be able to handle it.
  template <class Handle, class... Ts> static constexpr void check_one_way() {
    using signature = internal::signature<Handle, Ts...>;
    static_assert(signature::valid, "the receiver does not accept this message");
    static_assert(!caf::statically_typed<Base>() || caf::statically_typed<Handle>(),
                  "a typed actor must use send_untyped() or request() for an untyped receiver");
    static_assert(caf::is_void_response<typename signature::type>::value ||
                      caf::response_type_unbox<caf::signatures_of_t<Base>, typename signature::type>::valid,
                  "the sender does not accept the response");
  }

  static bool observed_by(caf::local_actor& me, const caf::actor_addr& who, bool by_link) {
    using caf::default_attachable;
    auto& self = static_cast<inspectable&>(me);
    default_attachable::observe_token token{who, by_link ? default_attachable::link : default_attachable::monitor};
    return self.exclusive_critical_section([&] {
      for (auto* each = self.attachables_head_.get(); each; each = each->next.get())
        if (each->matches(token)) return true;
      return false;
    });
  }
  static void each_waiting(caf::local_actor& me, const std::function<void(const caf::mailbox_element&)>& tell) {
    auto& self = static_cast<inspectable&>(me);
    auto look = [&](auto& queue) {
      queue.cache().peek_all(tell);
      queue.peek_all(tell);
    };
    look(self.get_urgent_queue());
    look(self.get_normal_queue());
  }
  static bool awaits_response(caf::local_actor& me) {
    return !static_cast<inspectable&>(me).awaited_responses_.empty();
  }
  static constexpr insight inside{observed_by, each_waiting, awaits_response};

  actor_core core_;
};

template <class State, class Base = caf::event_based_actor>
using stateful = caf::stateful_actor<State, inspectable<Base>>;

/// The interface of an actor that accepts no messages, and only runs tasks, timers and callbacks of its dependencies.
/// CAF has no empty interface, so it has one message that does nothing.
using task_actor = caf::typed_actor<caf::reacts_to<caf::atom_constant<caf::atom("noop")>>>;
[[nodiscard]] inline task_actor::behavior_type no_messages() {
  return {[](caf::atom_constant<caf::atom("noop")>) {}};
}

} // namespace troupe::actors
