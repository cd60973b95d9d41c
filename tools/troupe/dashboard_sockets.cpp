#include "tools/troupe/dashboard_sockets.hpp"
#include "net/http/splice.hpp"
#include "net/websocket/handshake.hpp"
#include "net/websocket/session.hpp"
#include <utility>

namespace troupe::tools {

void relay_socket(net::http::client& server, net::http::client_request handshake, const net::http::responder& to) {
  handshake.fields.set("Connection", "Upgrade");
  server.upgrade(std::move(handshake), [to](net::http::client_result<net::http::upgrade_result> got) {
    if (!got) {
      to.respond(502, {{"Content-Type", "text/plain"}}, got.error().message + "\n");
    } else if (!got->stream) {
      to.respond(got->response.status, {{"Content-Type", got->response.fields.find("content-type")}},
                 std::move(got->response.body));
    } else if (auto browser = to.upgrade(got->response.fields)) {
      net::http::splice(browser, got->stream);
    }
  });
}

void stream_over_socket(net::http::client& server, net::http::client_request what, const net::http::request& handshake,
                        const net::http::responder& to) {
  namespace websocket = net::websocket;
  auto accepted = websocket::accept(handshake, {});
  if (!accepted) {
    to.respond(accepted.error().status, {{"Content-Type", "text/plain"}}, accepted.error().message + "\n");
    return;
  }
  auto link = to.upgrade(std::move(accepted->answer));
  if (!link) return;
  auto browser = websocket::session::open(std::move(link), {});
  net::http::stream_callbacks back;
  back.on_head = [browser](int code, const net::http::headers&) {
    browser->send(websocket::opcode::text, std::to_string(code));
  };
  back.on_data = [browser](std::string_view data) { browser->send(websocket::opcode::binary, data); };
  back.on_end = [browser](const std::optional<net::http::client_error>& error) {
    browser->close(error ? websocket::close_code::going_away : websocket::close_code::normal);
  };
  auto cancel = server.stream(std::move(what), std::move(back));
  browser->start({.on_message = [](websocket::opcode, std::string_view) {},
                  .on_close = [cancel](websocket::close_code, std::string_view) { cancel(); }});
}

} // namespace troupe::tools
