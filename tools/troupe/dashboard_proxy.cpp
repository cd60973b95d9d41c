#include "tools/troupe/dashboard_proxy.hpp"
#include "net/http/splice.hpp"
#include "net/http/target.hpp"
#include "net/websocket/handshake.hpp"
#include "net/websocket/session.hpp"
#include "policies/text/strings.hpp"
#include "tools/dashboard/site.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <utility>

namespace troupe::tools {

namespace {

/// Of this connection, not of the request; and what would say that somebody else asks.
constexpr std::array of_request{"connection",        "keep-alive",     "proxy-connection", "te",     "trailer",
                                "transfer-encoding", "host",           "cookie",           "origin", "authorization",
                                "content-length",    "accept-encoding"};
constexpr std::array of_answer{"connection", "keep-alive", "transfer-encoding", "content-length", "date"};

template <class Names> net::http::headers without(const net::http::headers& fields, const Names& names) {
  net::http::headers out;
  for (auto [name, value] : fields)
    if (std::ranges::none_of(names, [&, n = name](auto each) { return net::http::iequals(n, each); }))
      out.add(name, value);
  return out;
}

void refuse_browser(const net::http::responder& to, int code, std::string why) {
  to.respond(code, {{"Content-Type", "text/plain; charset=utf-8"}}, std::move(why));
}

/// The other half of a page that is open in the browser: a name that somebody else's page has bound to this machine is
/// none of ours.
bool is_local(std::string_view host) {
  auto name = host.substr(0, host.rfind(':'));
  return name == "127.0.0.1" || name == "localhost";
}

/// Cookies know no ports, and the dashboards of two clusters may be open at once.
std::string cookie_of(const net::http::request& r, std::string_view key) {
  auto host = r.fields.find("host");
  auto colon = host.rfind(':');
  return fmt::format("troupe-dashboard-{}={}", colon == host.npos ? "80" : host.substr(colon + 1), key);
}

/// For the same reason a page at another port of this machine is sent with the cookie.
bool is_from_elsewhere(const net::http::request& r) {
  auto origin = r.fields.find("origin");
  return !origin.empty() && origin != fmt::format("http://{}", r.fields.find("host"));
}

/// Relays the handshake of a terminal, and then its bytes in both directions, with backpressure.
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
                                 std::string key)
    : server_(std::move(server)), prefix_(std::move(prefix)), user_(std::move(user)), key_(std::move(key)) {}

bool dashboard_proxy::is_ours(const net::http::request& r) const {
  auto wanted = cookie_of(r, key_);
  for (auto cookie : text::split(r.fields.find("cookie"), ';'))
    if (cookie.substr(std::min(cookie.find_first_not_of(' '), cookie.size())) == wanted) return true;
  return false;
}

void dashboard_proxy::handle(net::http::request r, const net::http::responder& to) const {
  if (!is_local(r.fields.find("host")))
    return refuse_browser(to, 403, "This address only accepts browsers on this machine.\n");
  if (r.path == "/" && net::http::first(net::http::parse_query(r.query), "key") == key_) {
    to.respond(
        302, {{"Location", "/dashboard/"}, {"Set-Cookie", cookie_of(r, key_) + "; Path=/; HttpOnly; SameSite=Strict"}},
        std::string());
    return;
  }
  if (!is_ours(r) || is_from_elsewhere(r))
    return refuse_browser(to, 403, "Open the address that `troupe dashboard` has printed.\n");
  if (net::websocket::wants_upgrade(r)) return open_socket(r, to);
  if (!dashboard::serve(r, to)) pass_on(std::move(r), to);
}

net::http::client_request dashboard_proxy::as_user(net::http::request r) const {
  net::http::client_request out;
  out.method = r.method;
  out.target = prefix_ + r.path + (r.query.empty() ? "" : "?" + r.query);
  out.fields = without(r.fields, of_request);
  for (const auto [name, value] : user_)
    out.fields.remove(name);
  for (const auto [name, value] : user_)
    out.fields.add(name, value);
  if (!r.body.empty()) out.body = std::make_shared<const std::string>(std::move(r.body));
  return out;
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

void dashboard_proxy::pass_on(net::http::request r, const net::http::responder& to) const {
  auto writer = std::make_shared<net::http::stream_writer>(); // There is none before the head has come.
  net::http::stream_callbacks back;
  back.on_head = [writer, to](int code, const net::http::headers& fields) {
    *writer = to.stream(code, without(fields, of_answer));
  };
  back.on_data = [writer](std::string_view data) {
    if (*writer) writer->write(std::string(data));
  };
  back.on_end = [writer, to](std::optional<net::http::client_error> error) {
    if (!*writer) return refuse_browser(to, 502, error ? error->message + "\n" : "no response\n");
    error ? writer->abort() : writer->finish();
  };
  auto cancel = server_->stream(as_user(std::move(r)), std::move(back));
  to.on_close(std::move(cancel));
}

} // namespace troupe::tools
