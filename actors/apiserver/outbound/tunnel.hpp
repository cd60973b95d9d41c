#pragma once
#include "actors/apiserver/outbound/outbound.hpp"
#include "actors/apiserver/sessions/session_ends.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/streams/interface.hpp"
#include "net/http/byte_stream.hpp"
#include "net/http/h1_body.hpp"
#include "net/http/h1_head.hpp"
#include "net/tls/carried.hpp"
#include <optional>

namespace troupe::actors::outbound {

struct tunnel_config {
  std::string ns;
  policies::routing::service_end end;
  net::tls::context tls;
  std::string server_name;
  net::http::client_request request;
  net::http::stream_callbacks back;
  hand_over upgraded; ///< empty unless the request asks for another protocol
};

using tunnel_actor = apiserver::duplex_session_actor;

/// One request to a pod by way of its kubelet, as the bytes of a port-forward go.
struct tunnel_state {
  static inline const char* name = "tunnel";
  using self_pointer = stateful<tunnel_state, tunnel_actor::base>*;
  explicit tunnel_state(self_pointer s) : self(s) {}

  task<> open(directory::directory_actor directory);
  void push();
  void received(const std::string& bytes);
  void read(std::string_view plain);
  void join_client(const net::http::headers& fields);
  void from_client(const std::string& plain);
  void give_credit();
  void peer_ended();
  /// Without a failure the answer is whole.
  void finish(std::optional<std::string> failure);

  self_pointer self;
  std::optional<tunnel_config> config; ///< gone when it is over
  std::unique_ptr<net::tls::carried> tls;
  caf::actor peer; ///< the kubelet's end
  streams::outgoing input;
  std::string complaint; ///< the kubelet's
  net::http::h1::head_reader heads{1 << 20};
  std::optional<net::http::h1::body_reader> body; ///< from the head on
  net::http::byte_stream_ptr client;              ///< after an upgrade
  bool paused = false;                            ///< the client is not read
  std::uint32_t owed = 0;                         ///< bytes from the kubelet for which it has got no credit
};

tunnel_actor::behavior_type tunnel(tunnel_state::self_pointer self, const directory::directory_actor& directory,
                                   tunnel_config config);

} // namespace troupe::actors::outbound
