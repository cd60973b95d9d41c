#pragma once
#include "actors/apiserver/interface/render.hpp"
#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/base/handle.hpp"
#include "actors/framework/streams/interface.hpp"
#include "net/streams/remote_streams.hpp"
#include "policies/text/encoding.hpp"
#include <caf/send.hpp>
#include <functional>
#include <string_view>

namespace troupe::actors::apiserver {

// What all sessions share that have a client's connection to themselves.

// The I/O thread of the client's connection sends these.
using drained_atom = caf::atom_constant<caf::atom("drained")>;
using input_atom = caf::atom_constant<caf::atom("input")>;
using input_end_atom = caf::atom_constant<caf::atom("input_end")>;
using hangup_atom = caf::atom_constant<caf::atom("hangup")>;

/// Passes a node's output on to a client.
using output_session_actor = streams::end_actor::extend<
    /// The client's socket has taken all pending output.
    caf::reacts_to<drained_atom>>;

/// Passes bytes in both directions.
using duplex_session_actor = output_session_actor::extend<
    /// Bytes from the client.
    caf::reacts_to<input_atom, std::string>,
    /// The client has disconnected.
    caf::reacts_to<hangup_atom>>;

/// The error for a session whose kubelet end exited before it closed the `status` channel.
inline constexpr std::string_view node_lost_message = "lost the connection to the node; the output may be incomplete";

/// Ends the session when its client has gone. The callbacks of a connection must not keep its session alive.
[[nodiscard]] inline std::function<void()> ending_of(const actor_core& core) {
  return [session = weak_handle<>(core.subscriber())] {
    if (auto strong = session.lock()) caf::anon_send_exit(strong, caf::exit_reason::user_shutdown);
  };
}

/// Answers a request that could not be upgraded.
inline void respond_refusal(const net::http::responder& to, const net::streams::refusal& why) {
  api::status s = api::bad_request(why.message);
  s.code = why.status;
  respond_status(to, s);
}

// A session does not rely on a node to respect its credit.

/// A session ends if it receives more output before its client is ready.
inline constexpr std::size_t early_output_max = std::size_t{4} * streams::initial_credit;

/// Adds a part of the status channel, which clients print. Control characters are escaped, and text beyond 64 KiB
/// is cut off.
inline void append_node_status(std::string& status, std::string_view part) {
  constexpr std::size_t status_bytes_max = std::size_t{64} << 10;
  const auto room = status_bytes_max - status.size();
  const auto escaped = troupe::text::escape_controls(troupe::text::first_bytes(part, room));
  status += troupe::text::first_bytes(escaped, room);
}

} // namespace troupe::actors::apiserver
