#include "tools/client/relay.hpp"
#include "net/http/byte_stream.hpp"
#include <algorithm>
#include <array>

namespace troupe::tools {

namespace {

/// Hop-by-hop headers, and those that identify the sender.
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

} // namespace

net::http::client_request relayed_request(net::http::request r, const std::string& prefix,
                                          const net::http::headers& user) {
  net::http::client_request out;
  out.method = r.method;
  out.target = prefix + r.path + (r.query.empty() ? "" : "?" + r.query);
  out.fields = without(r.fields, of_request);
  for (const auto [name, value] : user)
    out.fields.remove(name);
  for (const auto [name, value] : user)
    out.fields.add(name, value);
  if (!r.body.empty()) out.body = std::make_shared<const std::string>(std::move(r.body));
  return out;
}

void relay_response(net::http::client& server, net::http::client_request what, const net::http::responder& to) {
  auto writer = std::make_shared<net::http::stream_writer>(); // There is none before the head has come.
  net::http::stream_callbacks back;
  back.on_head = [writer, to](int code, const net::http::headers& fields) {
    *writer = to.stream(code, without(fields, of_answer));
  };
  back.on_data = [writer](std::string_view data) {
    if (*writer) writer->write(std::string(data));
  };
  back.on_end = [writer, to](std::optional<net::http::client_error> error) {
    if (*writer) return error ? writer->abort() : writer->finish();
    to.respond(502, {{"Content-Type", "text/plain; charset=utf-8"}}, error ? error->message + "\n" : "no response\n");
  };
  auto cancel = server.stream(std::move(what), std::move(back));
  to.on_close(std::move(cancel));
}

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

} // namespace troupe::tools
