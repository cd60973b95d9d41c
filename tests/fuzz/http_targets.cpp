#include "net/http/h1_head.hpp"
#include "net/process/fd.hpp"
#include "net/tls/channel.hpp"
#include "tests/fuzz/targets.hpp"
#include "tests/net/http/loopback.hpp"
#include <array>
#include <atomic>

namespace troupe::fuzz {

namespace {

using namespace std::string_literals;
namespace http = net::http;
namespace tls = net::tls;

/// An HTTP/2 server may close the connection before it sends a response, so only this shows that a request was valid.
std::atomic<bool> handler_ran = false;

void check_request(const http::request& request, const http::responder& responder) {
  // The server would catch an exception.
  for (const auto& [name, value] : request.fields)
    if (!http::h1::is_token(name) || value.find_first_of("\r\n\0"s) != std::string_view::npos) std::abort();
  handler_ran = true;
  responder.respond(200, {}, request.path + request.body);
}

/// Inputs of a few kilobytes reach these limits.
constexpr http::limits small_limits{.header_bytes_max = 1024, .body_bytes_max = 1024, .streams_per_connection_max = 8};

/// The server must close the connection once the client has nothing more to send.
bool send_and_drain(tls::channel& connection, std::string_view input) {
  if (connection.handshake() != tls::progress::done) throw std::runtime_error(connection.error());
  while (!input.empty()) {
    const auto sent = connection.write(input);
    if (sent.state != tls::progress::done) break;
    input.remove_prefix(sent.bytes);
  }
  connection.shutdown();
  std::array<char, 4096> ignored{};
  while (connection.read(ignored).state == tls::progress::done) {
  }
  return handler_ran.exchange(false);
}

bool send_http1(std::string_view input) {
  static const http::loopback world(check_request, false, small_limits);
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) throw std::runtime_error("socketpair");
  const net::process::fd own(ends[0]);
  world.server->adopt(ends[1], {});
  tls::channel connection(own.number());
  return send_and_drain(connection, input);
}

bool send_http2(std::string_view frames) {
  static const auto context =
      tls::context::client({.ca_pem = http::identities::get().ca.certificate_pem, .alpn = {"h2"}}).value();
  static const http::loopback world(check_request, true, small_limits);
  const http::raw_peer socket(world.server->port());
  tls::channel connection(socket.descriptor(), context, tls::role::client, "localhost");
  return send_and_drain(connection, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"s.append(frames));
}

enum class frame_type : char { data, headers, priority, reset, settings, ping = 6, window_update = 8, continuation };
constexpr char end_stream = 1, end_headers = 4;

std::string frame(frame_type type, char flags, char stream, const std::string& payload) {
  return std::string{0, 0, static_cast<char>(payload.size()), static_cast<char>(type), flags, 0, 0, 0, stream} +
         payload;
}

} // namespace

target http1_target() {
  return {send_http1,
          {"GET /a?b=c HTTP/1.1\r\nHost: a\r\nAccept-Encoding: gzip\r\n\r\nHEAD http://a/ HTTP/1.0\r\n\r\n",
           "PUT / HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 2\r\nConnection: close\r\n\r\nab",
           "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n2;a=b\r\nab\r\n0\r\nT: v\r\n\r\n"}};
}

target http2_target() {
  using enum frame_type;
  // In HPACK: the scheme https, the path /, the authority "x", and the method GET or POST.
  const auto location = "\x87\x84\x41\x01x"s, get = "\x82" + location, post = "\x83" + location;
  const auto start = frame(settings, 0, 0, "\0\4\0\0\1\0"s) + frame(headers, end_stream | end_headers, 1, get);
  return {send_http2,
          {start + frame(ping, 0, 0, "12345678") + frame(window_update, 0, 0, "\0\0\0\1"s),
           start + frame(headers, end_headers, 3, post + "\x5c\x01" + "2") + frame(data, end_stream, 3, "ab"),
           start + frame(headers, 0, 3, post) + frame(continuation, end_headers, 3, "\0\6expect\014100-continue"s) +
               frame(priority, 0, 3, "\0\0\0\1\1"s) + frame(reset, 0, 3, "\0\0\0\10"s)}};
}

} // namespace troupe::fuzz
