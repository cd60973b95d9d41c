#pragma once
#include "actors/apiserver/sessions/node_link.hpp"
#include "actors/apiserver/sessions/session_ends.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/streams/interface.hpp"
#include "net/streams/port_forward.hpp"
#include "net/streams/remote_streams.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <deque>

namespace troupe::actors::apiserver {

/// More bytes than these waiting for the client's socket hold the process back.
constexpr std::size_t pending_high = 256 * 1024;

using upgraded_atom = caf::atom_constant<caf::atom("upgraded")>;

using stream_session_actor = output_session_actor::extend<
    /// The client has opened its streams.
    caf::reacts_to<upgraded_atom, net::streams::remote_streams_ptr>,
    /// Bytes from the client.
    caf::reacts_to<input_atom, streams::channel, std::string>,
    /// The client has closed one channel.
    caf::reacts_to<input_end_atom, streams::channel>,
    /// The client has disconnected.
    caf::reacts_to<hangup_atom>>;

/// One exec or attach: joins the client's streams to the kubelet's end. The kubelet is asked first, so that its refusal
/// is a plain HTTP answer.
struct stream_session_state {
  static inline const char* name = "stream";
  using self_pointer = stateful<stream_session_state, stream_session_actor::base>*;
  explicit stream_session_state(self_pointer s) : self(s) {}

  task<> open();
  void upgrade();
  void start(const net::streams::remote_streams_ptr& ready);
  void settled();
  void hold_early(streams::channel to, const std::string& bytes);
  void from_node(streams::channel to, const std::string& bytes);
  void from_client(streams::channel from, std::string bytes);
  void node_closed(streams::channel which);
  void drained();
  void client_closed(streams::channel which);
  void send_input();
  void refuse(const api::status& s);

  self_pointer self;
  session_config config;
  streams::request wanted;
  caf::actor peer;
  net::streams::remote_streams_ptr remote; ///< null until the connection is upgraded
  std::deque<std::pair<streams::channel, std::string>> early; ///< output while settling
  std::size_t early_bytes = 0;
  bool settling = true;            ///< the client is not known to be ready for output
  std::string status;              ///< the Status that ends the session
  std::uint32_t owed = 0;          ///< bytes passed on whose credit was not granted yet
  streams::outgoing input;         ///< from the client to the kubelet's end
  bool input_ended = false;        ///< the client has ended it; told to the kubelet's end after the last byte
  bool paused = false;             ///< the client's connection is not read
  bool node_gone = false; ///< the kubelet's end is no more; what it said before is still to be told
};

stream_session_actor::behavior_type stream_session(stream_session_state::self_pointer self, session_config config);

} // namespace troupe::actors::apiserver

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::net::streams::remote_streams_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::net::streams::forwarded_connection_ptr)
