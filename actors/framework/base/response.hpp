#pragma once
#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/task.hpp"
#include <caf/detail/behavior_impl.hpp>
#include <caf/detail/try_match.hpp>
#include <caf/detail/typed_actor_util.hpp>
#include <caf/fwd.hpp>
#include <caf/message_id.hpp>
#include <tl/expected.hpp>
#include <tuple>
#include <type_traits>
#include <utility>

namespace troupe::actors {

/// A response, or the reason why there is none.
template <class T> using response_or_error = tl::expected<T, caf::error>;

namespace internal {

/// Receives the response to one request. CAF turns a response that does not match into an error.
class response_handler : public caf::detail::behavior_impl {
public:
  /// Hands this object over to the actor.
  void install(caf::scheduled_actor& self, caf::message_id id, bool before_other_messages = false);

protected:
  response_handler();
  ~response_handler() override;

  /// Returns false if the response has other types than expected.
  virtual bool on_response(caf::type_erased_tuple& response) = 0;
  virtual void on_error(caf::error& error) = 0;

private:
  caf::match_case::result invoke(caf::detail::invoke_result_visitor& done, caf::type_erased_tuple& response) final;
};

/// Handlers may take a field by mutable reference, to move from it.
template <class Parameter> std::decay_t<Parameter>& field_as(caf::type_erased_tuple& message, std::size_t i) {
  constexpr bool modifies = std::is_same_v<Parameter, std::decay_t<Parameter>&>;
  return *static_cast<std::decay_t<Parameter>*>(modifies ? message.get_mutable(i) : const_cast<void*>(message.get(i)));
}

template <class OnResponse, class OnError, class Parameters, class Indices> class callbacks;

template <class OnResponse, class OnError, class... Ps, std::size_t... Is>
class callbacks<OnResponse, OnError, caf::detail::type_list<Ps...>, std::index_sequence<Is...>> final
    : public response_handler {
public:
  callbacks(OnResponse&& success, OnError&& failure) : success_(std::move(success)), failure_(std::move(failure)) {}

private:
  bool on_response(caf::type_erased_tuple& response) override {
    if (!response.match_elements<std::decay_t<Ps>...>()) return false;
    success_(field_as<Ps>(response, Is)...);
    return true;
  }
  void on_error(caf::error& error) override { failure_(error); }

  OnResponse success_;
  OnError failure_;
};

/// Passes an error to the actor's error handler, which stops the actor.
struct stop_on_error {
  void operator()(caf::error& error) const;
  caf::scheduled_actor* self;
};

/// Suspends a task until a response arrives.
class response_awaiter_base {
public:
  using matcher = bool (*)(const caf::type_erased_tuple&);
  response_awaiter_base(caf::scheduled_actor& self, caf::message_id id, matcher matches);
  ~response_awaiter_base() = default;

  [[nodiscard]] bool await_ready() const noexcept { return false; }
  template <class Promise> void await_suspend(std::coroutine_handle<Promise> waiting) { suspend(waiting.promise()); }

protected:
  /// Returns the response, or throws `task_cancelled` or `request_error`.
  [[nodiscard]] const caf::type_erased_tuple& result() const;
  /// Returns the error or null, or throws `task_cancelled`.
  [[nodiscard]] const caf::error* failure() const;

private:
  class resumer;
  void suspend(task_frame& waiting);

  caf::scheduled_actor* self_;
  caf::message_id id_;
  matcher matches_;
  task_frame* waiting_ = nullptr;
  // One of these is set while the task resumes.
  const caf::type_erased_tuple* response_ = nullptr;
  const caf::error* error_ = nullptr;
};

template <class Output> class response_awaiter;

/// Yields nothing, the only value of the response, or a tuple of its values.
template <class... Ts> class response_awaiter<caf::detail::type_list<Ts...>> : public response_awaiter_base {
public:
  response_awaiter(caf::scheduled_actor& self, caf::message_id id) : response_awaiter_base(self, id, matches) {}

  auto await_resume() const { return values(result(), std::index_sequence_for<Ts...>()); }

private:
  static constexpr bool is_empty = (std::is_void_v<Ts> && ...);

  template <std::size_t... Is>
  static auto values([[maybe_unused]] const caf::type_erased_tuple& response, std::index_sequence<Is...>) {
    if constexpr (sizeof...(Ts) > 1)
      return std::tuple<Ts...>(response.get_as<Ts>(Is)...);
    else if constexpr (!is_empty)
      return (response.get_as<Ts>(Is), ...);
  }
  static bool matches(const caf::type_erased_tuple& response) {
    if constexpr (is_empty)
      return response.empty();
    else
      return response.match_elements<Ts...>();
  }
};

template <class Output> class [[nodiscard]] error_awaiter : public response_awaiter<Output> {
public:
  using base = response_awaiter<Output>;
  using value = decltype(std::declval<base>().await_resume());
  error_awaiter(caf::scheduled_actor& self, caf::message_id id) : base(self, id) {}

  response_or_error<value> await_resume() const {
    if (const auto* error = this->failure()) return tl::make_unexpected(*error);
    if constexpr (std::is_void_v<value>)
      return {};
    else
      return base::await_resume();
  }
};

} // namespace internal

/// The future response to a request. `Output` lists its types, or is `caf::message` if the receiver is untyped. Call
/// `then` or `co_await` it before the current handler returns.
template <class Output> class [[nodiscard]] pending_response {
public:
  pending_response(caf::scheduled_actor& self, caf::message_id id) : self_(&self), id_(id) {}

  /// Runs one of the callbacks in this actor. Without `failure`, an error stops the actor.
  template <class OnResponse, class OnError> void then(OnResponse success, OnError failure) const {
    make_handler(success, failure)->install(*self_, id_);
  }
  template <class OnResponse> void then(OnResponse success) const {
    then(std::move(success), internal::stop_on_error{self_});
  }
  /// As `then`, but the actor handles no other message until the response has arrived.
  template <class OnResponse, class OnError> void await(OnResponse success, OnError failure) const {
    make_handler(success, failure)->install(*self_, id_, true);
  }

  /// Declares the type of an untyped receiver's response. Any other type fails the request.
  template <class T> pending_response<caf::detail::type_list<T>> as() const { return {*self_, id_}; }

  auto operator co_await() const { return internal::response_awaiter<Output>(*self_, id_); }
  /// Awaiting this yields a `response_or_error` instead of throwing `request_error`.
  auto or_error() const { return internal::error_awaiter<Output>(*self_, id_); }

private:
  template <class OnResponse, class OnError> static auto* make_handler(OnResponse& success, OnError& failure) {
    using trait = caf::detail::get_callable_trait<OnResponse>;
    using indices = std::make_index_sequence<trait::num_args>;
    static_assert(std::is_void_v<typename trait::result_type>, "a response handler must not return a value");
    caf::detail::type_checker<Output, OnResponse>::check();
    return new internal::callbacks<OnResponse, OnError, typename trait::arg_types, indices>(std::move(success),
                                                                                            std::move(failure));
  }

  caf::scheduled_actor* self_;
  caf::message_id id_;
};

/// The return type of a function that sends a request whose response has the types `Ts`.
template <class... Ts> using response_of = pending_response<caf::detail::type_list<Ts...>>;

/// Awaiting this suspends a task for a duration on the actor's clock.
inline response_of<void> wait_for(actor_core& self, caf::timespan duration) {
  return {self.self(), self.timer(duration)};
}

/// Sends a request from the actor that owns `from`. Client classes use this, and actors use `self->request`.
template <caf::message_priority Priority = caf::message_priority::normal, class Handle, class... Ts>
auto send_request(actor_core& from, const Handle& to, caf::timespan timeout, Ts&&... fields) {
  static_assert(internal::signature<Handle, Ts...>::valid, "the receiver does not accept this message");
  const auto id = from.request(internal::receiver(to), timeout, Priority, make_envelope(std::forward<Ts>(fields)...));
  return pending_response<typename internal::signature<Handle, Ts...>::type>(from.self(), id);
}

} // namespace troupe::actors
