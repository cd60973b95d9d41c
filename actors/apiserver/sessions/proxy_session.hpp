#pragma once
#include "actors/apiserver/sessions/node_link.hpp"
#include "actors/apiserver/sessions/session_ends.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/streams/interface.hpp"
#include "net/http/h1_body.hpp"
#include "net/tls/carried.hpp"
#include "policies/apiserver/routing/proxy_links.hpp"
#include "policies/apiserver/routing/proxy_target.hpp"
#include <caf/allowed_unsafe_message_type.hpp>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace troupe::actors::apiserver {

struct proxy_config {
  session_config session;
  std::map<std::string, watch_cache::watch_cache_actor> caches; ///< by type
};

/// One request through the API server to a pod or node. Its bytes go by way of the kubelet there, as those of a
/// port-forward do: the API server's own host may have no route to pods.
struct proxy_session_state {
  static inline const char* name = "http_proxy";
  using self_pointer = stateful<proxy_session_state, duplex_session_actor::base>*;
  explicit proxy_session_state(self_pointer s) : self(s) {}

  // These find the target that the path names.
  void open();
  task<> resolve(policies::routing::proxy_name asked);
  task<> find_pod(const policies::routing::proxy_name& asked);
  task<> find_service(const policies::routing::proxy_name& asked);
  task<> find_node(const policies::routing::proxy_name& asked);
  /// Throws `status_error` if the object does not exist.
  task<object_handle> read(const char* type, const std::string& object_name);
  task<> answer_for_kubelet(const object_handle& node);

  // These pass on the request and its response.
  task<> reach(const policies::routing::proxy_address& to, bool on_node = false);
  void ask();
  void send(std::string_view plain);
  void push();
  void from_node(streams::channel from, const std::string& bytes);
  void read_answer(std::string_view plain);
  void read_head(std::string_view& plain);
  void read_body(std::string_view& plain);
  void begin_answer();
  void join_client(std::string_view early);
  void node_ended();
  void drained();
  void finish();
  void fail(const api::status& s);
  void fail_to_reach(std::string_view why);

  self_pointer self;
  proxy_config config;
  bool secure = false, upgrade = false, over = false;
  std::string prefix, target; ///< the path up to the proxy, and what is behind it
  std::optional<policies::routing::proxy_links> links;

  caf::actor peer;         ///< the kubelet's end
  streams::outgoing input; ///< to it
  std::unique_ptr<net::tls::carried> tls;
  std::string failure;    ///< the kubelet's, while it is told
  std::uint32_t owed = 0; ///< bytes passed on whose credit was not granted yet

  net::http::h1::head_reader heads{1 << 20};
  std::optional<net::http::h1::response_head> head; ///< of the answer
  net::http::h1::body_reader body;
  net::http::stream_writer stream;   ///< the client's end, one of these three
  std::optional<std::string> page;   ///< collected until its end, for its links
  net::http::byte_stream_ptr client; ///< after an upgrade
  bool client_ended = false, paused = false;
};

duplex_session_actor::behavior_type proxy_session(proxy_session_state::self_pointer self, proxy_config config);

} // namespace troupe::actors::apiserver
