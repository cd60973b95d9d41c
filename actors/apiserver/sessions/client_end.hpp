#pragma once
#include "actors/apiserver/interface/render.hpp"
#include "actors/framework/base/send.hpp"
#include "net/streams/remote_streams.hpp"
#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <functional>
#include <string_view>

/// What all sessions share that have a client's connection to themselves.
namespace troupe::actors::apiserver {

/// The error for a session whose kubelet end exited before it closed the `status` channel.
inline constexpr std::string_view node_lost_message = "lost the connection to the node; the output may be incomplete";

/// Sends to the actor if it still lives: callbacks of connections must not keep sessions alive.
template <class... Ts> void tell(const caf::actor_addr& whom, Ts&&... xs) {
  if (auto strong = caf::actor_cast<caf::strong_actor_ptr>(whom))
    actors::notify(caf::actor_cast<caf::actor>(strong), std::forward<Ts>(xs)...);
}

/// Ends the session when its client has gone.
[[nodiscard]] inline std::function<void()> ending_of(const caf::actor_addr& session) {
  return [session] {
    if (auto strong = caf::actor_cast<caf::strong_actor_ptr>(session))
      caf::anon_send_exit(caf::actor_cast<caf::actor>(strong), caf::exit_reason::user_shutdown);
  };
}

/// Answers a request that could not be upgraded.
inline void respond_refusal(const net::http::responder& to, const net::streams::refusal& why) {
  api::status s = api::bad_request(why.message);
  s.code = why.status;
  respond_status(to, s);
}

} // namespace troupe::actors::apiserver
