#pragma once
#include "net/http/client.hpp"
#include "net/http/message.hpp"
#include "net/http/responder.hpp"

/// Forwards requests from a local listener to an API server, for `troupe dashboard` and `kubectl proxy`.
namespace troupe::tools {

/// Puts `prefix` before the path, and replaces the sender's credentials with the headers of `user`.
[[nodiscard]] net::http::client_request relayed_request(net::http::request r, const std::string& prefix,
                                                        const net::http::headers& user);
/// Streams the response to `to`.
void relay_response(net::http::client& server, net::http::client_request what, const net::http::responder& to);
/// Relays an upgrade handshake, and then the bytes in both directions, with backpressure.
void relay_socket(net::http::client& server, net::http::client_request handshake, const net::http::responder& to);

} // namespace troupe::tools
