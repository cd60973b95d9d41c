#include "actors/kubelet/probes/http_fetch.hpp"
#include "actors/kubelet/probes/check_connection.hpp"
#include "net/http/h1_body.hpp"
#include "net/rpc/wire.hpp"
#include "policies/api/release.hpp"
#include "policies/kubelet/pod/probe.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/error.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include "policies/text/varint.hpp"
#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstring>
#include <fmt/format.h>
#include <netinet/tcp.h>
#include <set>
#include <sys/socket.h>
#include <utility>

namespace troupe::actors::kubelet {

namespace {

using steady = std::chrono::steady_clock;
using connection = check_connection;
constexpr std::size_t answer_max = 64UL * 1024, shown_max = 10UL * 1024;
constexpr int redirects_max = 10;

struct answer {
  int code = 0;
  std::string location, body;
  bool is_complete = false;   ///< There is no need to wait until the server closes the connection.
  bool ends_at_close = false; ///< The body is whole if the server closes the connection now.
  std::string_view body_error{};
};

/// Removes a response head from `input`. The code is 0 if it is unfinished or not HTTP. Unlike `h1::parse_response`,
/// this accepts bare LFs, folded lines and redundant framing headers, as the kubelet does.
answer take_probe_head(std::string_view& input, net::http::h1::body_reader& body) {
  using net::http::h1::body_reader;
  using net::http::h1::framing;
  const auto status = text::take_until(input, '\n');
  if (!status.starts_with("HTTP/1.") || status.size() < 12) return {};
  answer out;
  out.code = text::leading_number<int>(status.substr(9, 3));
  std::optional<std::uint64_t> length;
  bool is_chunked = false;
  for (;;) {
    if (input.find('\n') == std::string_view::npos) return {};
    auto line = text::take_until(input, '\n');
    if (line.empty() || line == "\r") break;
    const auto name = text::take_until(line, ':');
    const auto value = text::trim(line);
    if (text::iequals(name, "location")) out.location = value;
    if (text::iequals(name, "content-length")) length = text::parse_integer<std::uint64_t>(value);
    if (text::iequals(name, "transfer-encoding")) is_chunked = text::iequals(value, "chunked");
  }
  const auto declared = is_chunked ? framing::chunked : length ? framing::length : framing::until_close;
  const bool has_body = out.code >= 200 && out.code != 204 && out.code != 304;
  body = body_reader(has_body ? declared : framing::none, length.value_or(0));
  return out;
}

/// Skips informational responses, and keeps only the start of the body.
answer parse(std::string_view input) {
  using net::http::h1::body_reader;
  body_reader body;
  auto out = take_probe_head(input, body);
  while (out.code / 100 == 1 && out.code != 101)
    out = take_probe_head(input, body);
  while (out.code != 0 && !out.is_complete) {
    const auto piece = body.feed(input);
    if (piece && piece->state == body_reader::state::more) break;
    if (piece)
      out.body += piece->data;
    else
      out.body_error = "malformed chunked encoding";
    out.is_complete = !piece || piece->state == body_reader::state::done || out.body.size() >= shown_max;
  }
  out.ends_at_close = body.complete_at_end();
  out.body.resize(text::first_bytes(out.body, shown_max).size());
  return out;
}

header_list request_headers(const network_check& c, const std::string& referer) {
  header_list out;
  std::set<std::string> given;
  for (auto& [name, value] : c.headers) {
    const auto key = text::lower(name);
    if (value.empty() && key == "host") continue;
    given.insert(key);
    if (value.empty() && (key == "user-agent" || key == "accept")) continue; // An empty value removes the default.
    out.emplace_back(name, value);
  }
  if (!given.contains("host")) out.emplace_back("Host", text::join_host_port(c.host, c.port));
  if (!given.contains("user-agent"))
    out.emplace_back("User-Agent",
                     fmt::format("kube-{}/" TROUPE_KUBERNETES_RELEASE, c.is_hook ? "lifecycle" : "probe"));
  if (!given.contains("referer") && !referer.empty()) out.emplace_back("Referer", referer);
  if (!given.contains("accept")) out.emplace_back("Accept", "*/*");
  return out;
}

constexpr const char* timed_out = "context deadline exceeded (Client.Timeout exceeded while awaiting headers)";

std::string http1_request(const std::string& path, const header_list& headers) {
  auto request = fmt::format("GET {} HTTP/1.1\r\n", path);
  for (const auto& [name, value] : headers)
    request.append(name).append(": ").append(value).append("\r\n");
  return request + "Connection: close\r\n\r\n";
}

error_or<answer> http1_response(std::string_view text, bool is_closed) {
  auto response = parse(text);
  if (response.code == 0)
    return tl::make_unexpected(!text.empty() ? "malformed HTTP response" : is_closed ? "EOF" : timed_out);
  if (response.is_complete || text.size() >= answer_max) return response;
  if (!is_closed)
    response.body_error = "context deadline exceeded (Client.Timeout or context cancellation while reading body)";
  else if (!response.ends_at_close)
    response.body_error = "unexpected EOF";
  return response;
}

error_or<answer> get_http1(connection& wire, const std::string& path, const header_list& headers,
                           steady::time_point deadline) {
  if (!wire.write(http1_request(path, headers))) return tl::make_unexpected(timed_out);
  std::string text;
  char block[4096];
  int n = 0;
  while (text.size() < answer_max && !parse(text).is_complete && (n = wire.read(block, sizeof block)) > 0)
    text.append(block, static_cast<std::size_t>(n));
  // Many TLS servers close without close_notify, which `read` reports as an error.
  return http1_response(text, n == 0 || steady::now() < deadline);
}

error_or<answer> get_h2c(connection& wire, const std::string& path, const header_list& headers,
                         steady::time_point deadline) {
  constexpr std::string_view forbidden[] = {"connection", "keep-alive", "proxy-connection", "transfer-encoding",
                                            "upgrade"};
  header_list head{{":authority", ""}, {":method", "GET"}, {":scheme", "http"}, {":path", path}};
  for (const auto& [name, value] : headers) {
    if (auto key = text::lower(name); key == "host")
      head.front().second = value;
    else if (std::ranges::count(forbidden, key) == 0)
      head.emplace_back(std::move(key), value);
  }
  auto response = call_http2(wire, head);
  const int code = response ? text::parse_integer<int>(response->fields[":status"]).value_or(0) : 0;
  if (!response || code == 0)
    return tl::make_unexpected(steady::now() >= deadline ? timed_out : "the server sent no valid HTTP/2 response");
  return answer{code, response->fields["location"], std::string(text::first_bytes(response->body, shown_max))};
}

std::string dial_error(const network_check& c, int problem) {
  const auto where = text::join_host_port(c.host, c.port);
  if (problem != ETIMEDOUT) return fmt::format("dial tcp {}: connect: {}", where, text::lower(std::strerror(problem)));
  return c.what == network_check::kind::tcp ? fmt::format("dial tcp {}: i/o timeout", where) : timed_out;
}

check_result tcp_result(const network_check& c, int problem) {
  return {problem == 0, problem == 0 ? "" : dial_error(c, problem)};
}

std::string first_path(const network_check& c) { return c.path.empty() ? "/" : c.path; }

/// Returns nothing for a redirect.
std::optional<check_result> http_result(const network_check& c, const std::string& url, const error_or<answer>& a) {
  if (!a) return check_result{false, fmt::format("Get \"{}\": {}", url, a.error().message())};
  if (!a->body_error.empty() && !c.is_hook) {
    const bool is_followed =
        a->code / 100 == 3 && policies::node::local_redirect({"http", c.host, "/", c.port, {}}, a->location);
    if (!is_followed) return check_result{.output = std::string(a->body_error), .errored = true};
  }
  if (a->code < 200 || a->code >= 400)
    return check_result{c.is_hook, fmt::format("HTTP probe failed with statuscode: {}", a->code)};
  if (a->code < 300) return check_result{true, a->body};
  return std::nullopt;
}

check_result fetch(network_check c, steady::time_point deadline, std::string_view redirect,
                   const std::stop_token& stop) {
  bool tls = c.what == network_check::kind::https;
  auto path = first_path(c);
  std::string url, referer;
  const auto get = [&]() -> error_or<answer> {
    if (!redirect.empty()) return parse(std::exchange(redirect, {}));
    connection wire(deadline, stop);
    if (const int problem = wire.open(c.host, c.port); problem != 0) return failure(dial_error(c, problem));
    if (tls && !wire.start_tls(c.host)) return failure("tls: handshake failure");
    const auto headers = request_headers(c, referer);
    const bool is_h2c = c.what == network_check::kind::h2c && !tls;
    return is_h2c ? get_h2c(wire, path, headers, deadline) : get_http1(wire, path, headers, deadline);
  };
  for (int hop = 0; hop <= redirects_max; ++hop) {
    url = fmt::format("{}://{}", tls ? "https" : "http", text::join_host_port(c.host, c.port));
    const auto response = get();
    if (auto result = http_result(c, url + path, response)) return std::move(*result);
    const auto& a = *response;
    auto next = policies::node::local_redirect({tls ? "https" : "http", c.host, path, c.port, {}}, a.location);
    // Redirects elsewhere count as success: the container did answer.
    if (!next) return {true, "Probe terminated redirects, Response body: " + a.body, true};
    referer = tls && next->scheme == "http" ? "" : url + path;
    tls = next->scheme == "https";
    c.port = next->port;
    path = std::move(next->path);
  }
  return {false, fmt::format("Get \"{}{}\": stopped after 10 redirects", url, path)};
}

constexpr const char* health_method = "/grpc.health.v1.Health/Check";

/// HealthCheckRequest{service = 1} behind the prefix of a gRPC message.
std::string health_request(std::string_view service) {
  std::string message;
  if (!service.empty()) {
    message = "\x0a";
    text::put_varint(message, service.size());
    message += service;
  }
  return net::rpc::prefixed(message);
}

/// The status in a HealthCheckResponse, which has one small number: 1 is SERVING.
int health_status(std::string_view body) {
  body.remove_prefix(std::min(body.size(), net::rpc::prefix_bytes));
  return body.size() >= 2 && body[0] == '\x08' ? body[1] : 0;
}

std::string percent_decoded(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned value = 0;
    if (text[i] == '%' && i + 2 < text.size() &&
        std::from_chars(text.data() + i + 1, text.data() + i + 3, value, 16).ptr == text.data() + i + 3) {
      out += static_cast<char>(value);
      i += 2;
    } else {
      out += text[i];
    }
  }
  return out;
}

/// Calls the gRPC health service for the service that `path` names.
check_result ask_health(const network_check& check, std::chrono::steady_clock::time_point deadline,
                        const std::stop_token& stop) {
  auto where = text::join_host_port(check.host, check.port);
  auto limit = text::format_duration(std::chrono::microseconds(check.timeout_us));
  check_connection wire(deadline, stop);
  if (wire.open(check.host, check.port) != 0)
    return {false, fmt::format("timeout: failed to connect service \"{}\" within {}: context deadline exceeded", where,
                               limit)};
  const bool tls = check.what == network_check::kind::grpc_tls;
  if (tls && !wire.start_tls(check.host, "h2"))
    return {false, fmt::format("error: failed to connect service at \"{}\": tls: handshake failure", where)};
  const header_list head{{":method", "POST"},
                         {":scheme", tls ? "https" : "http"},
                         {":path", health_method},
                         {":authority", where},
                         {"content-type", "application/grpc"},
                         {"te", "trailers"},
                         {"user-agent", "kube-probe/" TROUPE_KUBERNETES_RELEASE}};
  auto call = call_http2(wire, head, health_request(check.path));
  if (!call) {
    if (std::chrono::steady_clock::now() >= deadline)
      return {false, fmt::format("timeout: health rpc did not complete within {}", limit)};
    return {false,
            "error: health rpc probe failed: rpc error: code = Unavailable desc = the server does not speak gRPC"};
  }
  constexpr std::string_view unimplemented = "12", ok = "0";
  auto code = call->fields["grpc-status"], text = percent_decoded(call->fields["grpc-message"]);
  if (code == unimplemented)
    return {false, "error: this server does not implement the grpc health protocol (grpc.health.v1.Health): " + text};
  if (code != ok)
    return {false, fmt::format("error: health rpc probe failed: rpc error: code = {} desc = {}", code, text)};
  constexpr std::array<std::string_view, 4> names{"UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"};
  auto status = static_cast<std::size_t>(health_status(call->body));
  if (status == 1) return {true, "service healthy"};
  return {false,
          fmt::format("service unhealthy (responded with \"{}\")", status < names.size() ? names[status] : "UNKNOWN")};
}

} // namespace

check_result carry_out(const network_check& check, std::string_view redirect, const std::stop_token& stop) {
  auto deadline = steady::now() + std::chrono::microseconds(check.timeout_us);
  if (check.what == network_check::kind::grpc || check.what == network_check::kind::grpc_tls)
    return ask_health(check, deadline, stop);
  if (check.what != network_check::kind::tcp) return fetch(check, deadline, redirect, stop);
  connection wire(deadline, stop);
  return tcp_result(check, wire.open(check.host, check.port));
}

std::optional<plain_check> plain_check::start(const shared<network_check>& check) {
  if (check->what != network_check::kind::tcp && check->what != network_check::kind::http) return std::nullopt;
  sockaddr_in v4{};
  sockaddr_in6 v6{};
  v4.sin_family = AF_INET;
  v6.sin6_family = AF_INET6;
  v4.sin_port = v6.sin6_port = htons(check->port);
  const bool is_v4 = ::inet_pton(AF_INET, check->host.c_str(), &v4.sin_addr) == 1;
  if (!is_v4 && ::inet_pton(AF_INET6, check->host.c_str(), &v6.sin6_addr) != 1) return std::nullopt;
  plain_check out(check);
  out.deadline_ = steady::now() + std::chrono::microseconds(check->timeout_us);
  if (check->what == network_check::kind::http)
    out.unsent_ = http1_request(first_path(*check), request_headers(*check, ""));
  out.socket_ = net::process::fd(::socket(is_v4 ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  // On a client, this option sends the last packet of the handshake together with the request.
  if (const int enabled = 1; out.socket_ && !out.unsent_.empty())
    ::setsockopt(out.socket_.number(), IPPROTO_TCP, TCP_DEFER_ACCEPT, &enabled, sizeof enabled);
  const auto* address = is_v4 ? reinterpret_cast<sockaddr*>(&v4) : reinterpret_cast<sockaddr*>(&v6);
  if (!out.socket_ ||
      (::connect(out.socket_.number(), address, is_v4 ? sizeof v4 : sizeof v6) != 0 && errno != EINPROGRESS)) {
    out.connect_error_ = errno;
    out.is_done_ = true;
    return out;
  }
  // A short response then causes one wakeup when the server closes, instead of one for each of its writes.
  const int low_water = 4096;
  ::setsockopt(out.socket_.number(), SOL_SOCKET, SO_RCVLOWAT, &low_water, sizeof low_water);
  out.send(); // A connection to a local pod is usually established by now.
  return out;
}

pollfd plain_check::awaited() const {
  return {socket_.number(), static_cast<short>(is_sending() ? POLLOUT : POLLIN | POLLRDHUP), 0};
}

/// Sending also reports the outcome of the connection attempt, even with no bytes.
void plain_check::send() {
  const auto sent = ::send(socket_.number(), unsent_.data(), unsent_.size(), MSG_NOSIGNAL);
  if (sent < 0 && errno == EAGAIN) return;
  // A server that resets the connection has accepted it.
  if (connect_error_ != 0) connect_error_ = sent >= 0 || errno == ECONNRESET || errno == EPIPE ? 0 : errno;
  if (sent > 0) unsent_.erase(0, static_cast<std::size_t>(sent));
  is_done_ = sent < 0 || check_->what == network_check::kind::tcp;
}

void plain_check::receive(bool has_peer_closed) {
  char block[4096];
  ssize_t n = 0;
  const auto size_before = received_.size();
  while (received_.size() < answer_max && (n = ::recv(socket_.number(), block, sizeof block, 0)) > 0) {
    received_.append(block, static_cast<std::size_t>(n));
    if (has_peer_closed && static_cast<std::size_t>(n) < sizeof block) break; // Another call would only report the end.
  }
  is_closed_ = n > 0 ? has_peer_closed : n == 0 || errno != EAGAIN;
  is_done_ = n > 0 || is_closed_ || (received_.size() > size_before && parse(received_).is_complete);
}

void plain_check::advance(int poll_events) {
  const auto now = steady::now();
  const auto started = deadline_ - std::chrono::microseconds(check_->timeout_us);
  const bool is_late = now >= deadline_;
  // A response below the low-water mark causes no event if the server keeps the connection open.
  const bool may_have_response = !is_sending() && now - started >= std::chrono::milliseconds(20);
  if (is_done_ || (poll_events == 0 && !is_late && !may_have_response)) return;
  if (is_sending())
    send();
  else
    receive((poll_events & POLLRDHUP) != 0);
  is_done_ = is_done_ || is_late;
}

std::optional<check_result> plain_check::result() const {
  const auto& c = *check_;
  if (c.what == network_check::kind::tcp) return tcp_result(c, connect_error_);
  const auto url = "http://" + text::join_host_port(c.host, c.port) + first_path(c);
  if (connect_error_ != 0) return http_result(c, url, failure(dial_error(c, connect_error_)));
  return http_result(c, url, http1_response(received_, is_closed_));
}

network_check plain_check::remainder() const {
  auto out = *check_;
  out.timeout_us = std::chrono::ceil<std::chrono::microseconds>(deadline_ - steady::now()).count();
  return out;
}

} // namespace troupe::actors::kubelet
