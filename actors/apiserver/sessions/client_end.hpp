#pragma once
#include "actors/apiserver/interface/render.hpp"
#include "actors/framework/base/handle.hpp"
#include "net/streams/remote_streams.hpp"
#include <caf/send.hpp>
#include <functional>
#include <string_view>

/// What all sessions share that have a client's connection to themselves.
namespace troupe::actors::apiserver {

/// The error for a session whose kubelet end exited before it closed the `status` channel.
inline constexpr std::string_view node_lost_message = "lost the connection to the node; the output may be incomplete";

/// Ends the session when its client has gone. The callbacks of a connection must not keep its session alive.
[[nodiscard]] inline std::function<void()> ending_of(const weak_handle<>& session) {
  return [session] {
    if (auto strong = session.lock()) caf::anon_send_exit(strong, caf::exit_reason::user_shutdown);
  };
}

/// Answers a request that could not be upgraded.
inline void respond_refusal(const net::http::responder& to, const net::streams::refusal& why) {
  api::status s = api::bad_request(why.message);
  s.code = why.status;
  respond_status(to, s);
}

} // namespace troupe::actors::apiserver
