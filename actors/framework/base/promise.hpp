#pragma once
#include "actors/framework/base/envelope.hpp"
#include "actors/framework/base/task.hpp"
#include <caf/delegated.hpp>
#include <caf/error.hpp>
#include <caf/result.hpp>
#include <memory>
#include <type_traits>

namespace troupe::actors {

class actor_core;

/// The duty to respond to one request later. Copies share that duty, and only the first response is sent. If an
/// exception stops the actor first, the caller gets `errc::unhandled_exception` at once instead of a timeout.
class untyped_promise {
public:
  untyped_promise() = default;
  /// Takes over the request that `owner` is handling.
  explicit untyped_promise(actor_core& owner);
  untyped_promise(const untyped_promise&);
  untyped_promise(untyped_promise&&) noexcept;
  untyped_promise& operator=(const untyped_promise&);
  untyped_promise& operator=(untyped_promise&&) noexcept;
  ~untyped_promise();

  /// Responds with the given values or with an error. Only the owning actor may call this.
  template <class... Ts> void deliver(Ts&&... values) const {
    if constexpr (sizeof...(Ts) == 0)
      send(caf::message());
    else
      send(make_envelope(std::forward<Ts>(values)...));
  }

  /// A handler returns its promise to say that the response comes later.
  template <class... Ts> operator caf::result<Ts...>() const { return caf::delegated<Ts...>(); }

private:
  struct request;
  void send(caf::message response) const;

  std::shared_ptr<request> request_;
};

/// A promise that accepts only `Ts...` or an error. For `void`, `deliver()` reports success.
template <class... Ts> class response_promise : public untyped_promise {
public:
  using untyped_promise::untyped_promise;

  template <class... Us> void deliver(Us&&... values) const {
    using given = caf::detail::type_list<std::decay_t<Us>...>;
    using declared = caf::detail::type_list<Ts...>;
    static_assert(std::is_same_v<given, declared> ||
                      (sizeof...(Us) == 1 && (std::is_convertible_v<Us, caf::error> && ...)) ||
                      (sizeof...(Us) == 0 && std::is_same_v<declared, caf::detail::type_list<void>>),
                  "the response does not have the promised type");
    untyped_promise::deliver(std::forward<Us>(values)...);
  }
};

/// Delivers the result of `work`, or the cause of the `request_error` that it throws.
template <class T> task<> deliver_result(task<T> work, response_promise<T> promise) {
  try {
    if constexpr (std::is_void_v<T>) {
      co_await work;
      promise.deliver();
    } else {
      auto result = co_await work;
      promise.deliver(std::move(result));
    }
  } catch (const request_error& error) {
    promise.deliver(error.cause());
  }
}

} // namespace troupe::actors
