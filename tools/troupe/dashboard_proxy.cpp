#include "tools/troupe/dashboard_proxy.hpp"
#include "net/http/target.hpp"
#include "net/websocket/handshake.hpp"
#include "net/websocket/session.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include "policies/text/tcp_socket.hpp"
#include "tools/client/relay.hpp"
#include "tools/dashboard/site.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fstream>
#include <unistd.h>
#include <utility>

namespace troupe::tools {

namespace {

void refuse_browser(const net::http::responder& to, int code, std::string why) {
  to.respond(code, {{"Content-Type", "text/plain; charset=utf-8"}}, std::move(why));
}

/// The other half of a page that is open in the browser: a name that somebody else's page has bound to this machine is
/// none of ours.
bool is_local(std::string_view host) {
  auto name = host.substr(0, host.rfind(':'));
  return name == "127.0.0.1" || name == "localhost";
}

/// Only scripts get a cookie. Its name has the port, because the dashboards of two clusters may be open at once.
std::string cookie_of(const net::http::request& r, std::string_view key) {
  auto host = r.fields.find("host");
  auto colon = host.rfind(':');
  return fmt::format("troupe-dashboard-{}={}", colon == host.npos ? "80" : host.substr(colon + 1), key);
}

/// Whether this process's user owns the client's end of a loopback connection.
bool is_same_user(const net::http::peer& client) {
  const auto loopback = text::parse_strict_ip("127.0.0.1");
  std::ifstream table("/proc/net/tcp");
  for (std::string line; std::getline(table, line);) {
    const auto socket = text::parse_tcp_socket(line);
    if (!socket || socket->state != text::tcp_state::established) continue;
    if (socket->address == loopback && socket->port == client.port) return socket->uid == ::getuid();
  }
  return false;
}

/// A browser cannot set the headers of a WebSocket, so it offers the key as a protocol.
std::string protocols_without_key(std::string_view offered) {
  std::vector<std::string> kept;
  for (const auto each : text::split(offered, ','))
    if (each.find("base64url.bearer.") == each.npos) kept.emplace_back(text::trim(each));
  return text::join(kept, ", ");
}

bool is_from_elsewhere(const net::http::request& r) {
  auto origin = r.fields.find("origin");
  return !origin.empty() && origin != fmt::format("http://{}", r.fields.find("host"));
}

/// Sends the response over a WebSocket: the status code as text, then the body in binary messages. Browsers open only
/// six HTTP connections to one address, which the watches and logs of one page would use up.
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

} // namespace

dashboard_proxy::dashboard_proxy(std::shared_ptr<net::http::client> server, std::string prefix, net::http::headers user,
                                 dashboard_keys keys, std::string cluster)
    : server_(std::move(server)), prefix_(std::move(prefix)), user_(std::move(user)), keys_(std::move(keys)),
      cluster_(std::move(cluster)) {}

bool dashboard_proxy::opens_session(const net::http::request& r) const {
  const auto query = net::http::parse_query(r.query);
  const std::string key(net::http::first(query, "key"));
  if (r.path != "/" || key.empty()) return false;
  if (text::equal_secrets(key, keys_.session)) return true;
  return text::equal_secrets(key, keys_.launch) && r.peer && is_same_user(*r.peer) && !is_launched_.exchange(true);
}

bool dashboard_proxy::is_ours(const net::http::request& r) const {
  using text::equal_secrets;
  if (equal_secrets(r.fields.find("authorization"), "Bearer " + keys_.session)) return true;
  const auto wanted = cookie_of(r, keys_.session);
  return std::ranges::any_of(text::split(r.fields.find("cookie"), ';'),
                             [&](auto cookie) { return equal_secrets(text::trim(cookie), wanted); });
}

void dashboard_proxy::handle(net::http::request r, const net::http::responder& to) const {
  if (!is_local(r.fields.find("host")))
    return refuse_browser(to, 403, "This address only accepts browsers on this machine.\n");
  if (opens_session(r)) {
    const bool is_browser = r.fields.contains("sec-fetch-dest");
    net::http::headers fields{{"Cache-Control", "no-store"}};
    fields.add("Location", is_browser ? "/dashboard/?key=" + keys_.session : "/dashboard/");
    if (!is_browser) fields.add("Set-Cookie", cookie_of(r, keys_.session) + "; Path=/; HttpOnly; SameSite=Strict");
    to.respond(302, std::move(fields), std::string());
    return;
  }
  // A navigation has no key. It therefore loads the dashboard's own files, but never a page from a pod's proxy path.
  if (r.path != "/dashboard/cluster" && r.path != "/dashboard/stream" && dashboard::serve(r, to)) return;
  dashboard::take_socket_token(r);
  if (!is_ours(r) || is_from_elsewhere(r))
    return refuse_browser(to, 403, "Open the address that `troupe dashboard` has printed.\n");
  const auto protocols = protocols_without_key(r.fields.find("sec-websocket-protocol"));
  r.fields.remove("sec-websocket-protocol");
  if (!protocols.empty()) r.fields.add("Sec-WebSocket-Protocol", protocols);
  if (net::websocket::wants_upgrade(r)) return open_socket(r, to);
  if (r.path == "/dashboard/cluster") {
    to.respond(200, {{"Content-Type", "application/json"}, {"Cache-Control", "no-store"}}, cluster_);
    return;
  }
  relay_response(*server_, as_user(std::move(r)), to);
}

net::http::client_request dashboard_proxy::as_user(net::http::request r) const {
  return relayed_request(std::move(r), prefix_, user_);
}

void dashboard_proxy::open_socket(const net::http::request& r, const net::http::responder& to) const {
  if (r.path != "/dashboard/stream") return relay_socket(*server_, as_user(r), to);
  auto query = net::http::parse_query(r.query);
  auto path = net::http::first(query, "path"), accept = net::http::first(query, "accept");
  // Both go into the head of a request as they are.
  auto is_plain = [](std::string_view text) {
    return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
  };
  if (!path.starts_with('/') || !is_plain(path) || !is_plain(accept))
    return refuse_browser(to, 400, "A stream requires a path. The path and `accept` must not contain spaces.\n");
  net::http::request inner;
  inner.method = "GET";
  inner.path = path;
  if (!accept.empty()) inner.fields.set("Accept", accept);
  stream_over_socket(*server_, as_user(std::move(inner)), r, to);
}

} // namespace troupe::tools
