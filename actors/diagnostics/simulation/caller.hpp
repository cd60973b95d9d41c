#pragma once
#include "actors/framework/base/message.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/client.hpp"

namespace troupe::actors::simulation {

/// The state of an actor that sends one request for a client outside the cluster, and then exits.
template <class Response> struct caller_state {
  ~caller_state() {
    if (done) std::exchange(done, nullptr)(nullptr);
  }

  /// Sends `request` to the provider of `role` with the client's method `send`.
  template <class Handle, class Client, class Request>
  task<> call(actor_core& self, directory::directory_actor directory, typed_role<Handle> role,
              response_of<shared<Response>> (Client::*send)(Request) const, Request request, caf::timespan timeout) {
    try {
      const auto provider = co_await directory::client(self, directory, timeout).find(role);
      const auto pending = (Client(self, provider, timeout).*send)(std::move(request));
      const auto response = co_await pending;
      std::exchange(done, nullptr)(&*response);
    } catch (const request_error&) {
      std::exchange(done, nullptr)(nullptr);
    }
    self.self().quit();
  }

  /// Runs exactly once. It gets null if the request fails or the process stops first.
  std::function<void(const Response*)> done;
};

} // namespace troupe::actors::simulation
