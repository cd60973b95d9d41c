#pragma once
#include "actors/framework/base/send.hpp"
#include <caf/actor.hpp>
#include <caf/actor_addr.hpp>
#include <caf/typed_actor.hpp>
#include <utility>

namespace troupe::actors {

/// Whether a `Provider` handle accepts every message that a `Handle` does. An untyped handle matches only itself.
template <class Provider, class Handle> inline constexpr bool implements = std::is_same_v<Provider, Handle>;
template <class... Offered, class... Needed>
inline constexpr bool implements<caf::typed_actor<Offered...>, caf::typed_actor<Needed...>> =
    caf::detail::tl_subset_of<caf::detail::type_list<Needed...>, caf::detail::type_list<Offered...>>::value;

/// An actor of any type, for code that only manages its lifetime, such as a supervisor.
class any_actor {
public:
  any_actor() = default;
  any_actor(caf::actor handle) : handle_(std::move(handle)) {}
  template <class... Ts>
  any_actor(const caf::typed_actor<Ts...>& handle) : handle_(caf::actor_cast<caf::actor>(handle)) {}

  explicit operator bool() const { return static_cast<bool>(handle_); }
  /// Use this to monitor, link or stop the actor, but not to send it messages.
  [[nodiscard]] const caf::actor& handle() const { return handle_; }

private:
  caf::actor handle_;
};

/// Refers to an actor without keeping it alive. Callbacks of sockets and threads hold one. Safe on any thread.
template <class Handle = caf::actor> class weak_handle {
public:
  weak_handle() = default;
  weak_handle(const Handle& handle) : address_(handle.address()) {}

  /// Returns null if the actor has been destroyed.
  [[nodiscard]] Handle lock() const { return caf::actor_cast<Handle>(address_); }
  template <class... Ts> void notify(Ts&&... fields) const { actors::notify(lock(), std::forward<Ts>(fields)...); }

private:
  caf::actor_addr address_;
};

} // namespace troupe::actors
