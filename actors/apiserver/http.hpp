#pragma once
#include "actors/apiserver/context.hpp"
#include "actors/apiserver/flow_gate.hpp"
#include "actors/apiserver/interface/http_exchange.hpp"
#include "actors/apiserver/interface/render.hpp"
#include "policies/apiserver/routing/health.hpp"
#include "policies/apiserver/routing/request_path.hpp"

namespace troupe::actors::apiserver {

/// A request after its line and headers were understood.
struct http_call {
  policies::routing::request_path path;
  std::string raw_path; ///< decoded
  call what;
  rendering how;
  bool watch = false;
  flow_control::flow flow;
  std::chrono::nanoseconds timeout{}; ///< Zero if the client set none, and for watches and streams.
};

/// Reads path, query and headers; the body is left to the verb. Failures are those that the client sees.
[[nodiscard]] api::result<http_call> read_request(http_exchange& exchange, user who);

/// Answers discovery, OpenAPI, version, health, metrics and keys; false if the path is none of these.
[[nodiscard]] bool answer_static(const http_call& c, const http_exchange& exchange, const server_context& context,
                                 const policies::routing::server_health& health);

/// Responds with a Status, as protobuf or indented if the client wants that.
void respond_error(const http_exchange& exchange, const api::status& error, const flow_control::flow& flow = {});

} // namespace troupe::actors::apiserver
