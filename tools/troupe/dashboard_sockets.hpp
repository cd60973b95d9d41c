#pragma once
#include "net/http/client.hpp"
#include "net/http/message.hpp"
#include "net/http/responder.hpp"

/// The WebSockets between a browser and `troupe dashboard`.
namespace troupe::tools {

/// Passes a handshake on, and then the bytes in both directions, at the pace of who reads them: terminals.
void relay_socket(net::http::client& server, net::http::client_request handshake, const net::http::responder& to);

/// Asks the server, and sends its answer over the browser's WebSocket: the status code as a text, then the body in
/// binary messages. A browser opens six connections of plain HTTP to one address, which the watches and logs of one
/// page would use up; WebSockets do not count.
void stream_over_socket(net::http::client& server, net::http::client_request what, const net::http::request& handshake,
                        const net::http::responder& to);

} // namespace troupe::tools
