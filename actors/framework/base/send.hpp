#pragma once
#include "actors/framework/base/envelope.hpp"
#include <caf/abstract_actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/check_typed_input.hpp>
#include <caf/response_type.hpp>
#include <type_traits>

namespace troupe::actors {

namespace internal {

/// CAF's description of what `Handle` replies to these arguments. `valid` is false if it does not accept them.
template <class Handle, class... Ts>
using signature = caf::response_type<caf::signatures_of_t<Handle>, caf::detail::strip_and_convert_t<Ts>...>;

/// Returns the actor behind a handle or pointer, or null.
template <class Handle> caf::abstract_actor* receiver(const Handle& handle) {
  if constexpr (std::is_pointer_v<Handle>)
    return handle;
  else
    return handle ? caf::actor_cast<caf::abstract_actor*>(handle) : nullptr;
}

void notify(caf::abstract_actor* to, caf::message message, caf::execution_unit* context = nullptr);

} // namespace internal

/// Sends a message that has no sender, so any response is dropped. Safe on any thread. Does nothing if `to` is null.
template <class Handle, class... Ts> void notify(const Handle& to, Ts&&... fields) {
  static_assert(internal::signature<Handle, Ts...>::valid, "the receiver does not accept this message");
  internal::notify(internal::receiver(to), make_envelope(std::forward<Ts>(fields)...));
}

} // namespace troupe::actors
