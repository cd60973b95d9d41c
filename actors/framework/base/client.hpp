#pragma once
#include "actors/framework/base/response.hpp"

namespace troupe::actors {

/// The base of a typed client, which sends the messages of one interface on behalf of one actor. A client is a cheap
/// value that keeps its target, so create it when you need it. With a null target, every request fails.
template <class Handle> class basic_client {
public:
  basic_client(actor_core& caller, Handle target, caf::timespan timeout)
      : caller_(&caller), target_(std::move(target)), timeout_(timeout) {}

  [[nodiscard]] actor_core& caller_core() const { return *caller_; }

protected:
  template <class... Ts> auto request(Ts&&... fields) const {
    return send_request(*caller_, target_, timeout_, std::forward<Ts>(fields)...);
  }
  template <class... Ts> void send(Ts&&... fields) const {
    static_assert(internal::signature<Handle, Ts...>::valid, "the receiver does not accept this message");
    caller_->send(internal::receiver(target_), make_envelope(std::forward<Ts>(fields)...));
  }
  [[nodiscard]] caf::actor caller() const { return caller_->subscriber(); }

private:
  actor_core* caller_;
  Handle target_;
  caf::timespan timeout_;
};

} // namespace troupe::actors
