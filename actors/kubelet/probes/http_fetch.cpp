#include "actors/kubelet/probes/http_fetch.hpp"
#include "actors/kubelet/probes/check_connection.hpp"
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
#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstring>
#include <fmt/format.h>
#include <set>

namespace troupe::actors::kubelet {

namespace {

using steady = std::chrono::steady_clock;
using connection = check_connection;
constexpr std::size_t answer_max = 64UL * 1024, shown_max = 10UL * 1024;
constexpr int redirects_max = 10;

std::string errno_text(int code) { return code == ETIMEDOUT ? "i/o timeout" : text::lower(std::strerror(code)); }

struct answer {
  int code = 0;
  std::string location, body;
};

/// Status, Location and the begin of the body; code 0 if it is not HTTP.
answer parse(std::string_view text) {
  answer a;
  auto end = text.find("\r\n\r\n");
  if (!text.starts_with("HTTP/1.") || text.size() < 12 || end == std::string_view::npos) return a;
  std::from_chars(text.data() + 9, text.data() + 12, a.code);
  a.body = text::first_bytes(text.substr(end + 4), shown_max);
  auto head = text.substr(0, end);
  for (std::size_t at = head.find("\r\n"); at != std::string_view::npos; at = head.find("\r\n", at)) {
    at += 2;
    auto line = head.substr(at, head.find("\r\n", at) - at);
    if (text::lower(line.substr(0, 9)) != "location:") continue;
    auto value = line.substr(9);
    value.remove_prefix(std::min(value.find_first_not_of(' '), value.size()));
    a.location = value;
  }
  return a;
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

error_or<answer> get_http1(connection& wire, const std::string& path, const header_list& headers) {
  auto request = fmt::format("GET {} HTTP/1.1\r\n", path);
  for (const auto& [name, value] : headers)
    request += fmt::format("{}: {}\r\n", name, value);
  if (!wire.write(request + "Connection: close\r\n\r\n")) return tl::make_unexpected(timed_out);
  std::string text;
  char block[4096];
  int n = 0;
  while (text.size() < answer_max && (n = wire.read(block, sizeof block)) > 0)
    text.append(block, static_cast<std::size_t>(n));
  if (auto response = parse(text); response.code != 0) return response;
  return tl::make_unexpected(!text.empty() ? "malformed HTTP response" : n == 0 ? "EOF" : timed_out);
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

check_result fetch(network_check c, steady::time_point deadline) {
  bool tls = c.what == network_check::kind::https;
  auto path = c.path.empty() ? std::string("/") : c.path;
  std::string url, referer;
  for (int hop = 0; hop <= redirects_max; ++hop) {
    url = fmt::format("{}://{}", tls ? "https" : "http", text::join_host_port(c.host, c.port));
    auto fail = [&](std::string_view why) {
      return check_result{false, fmt::format("Get \"{}{}\": {}", url, path, why)};
    };
    connection wire(deadline);
    if (int problem = wire.open(c.host, c.port); problem != 0)
      return fail(problem == ETIMEDOUT ? timed_out
                                       : fmt::format("dial tcp {}: connect: {}", text::join_host_port(c.host, c.port),
                                                     errno_text(problem)));
    if (tls && !wire.start_tls(c.host)) return fail("tls: handshake failure");
    const auto headers = request_headers(c, referer);
    const bool is_h2c = c.what == network_check::kind::h2c && !tls;
    const auto response = is_h2c ? get_h2c(wire, path, headers, deadline) : get_http1(wire, path, headers);
    if (!response) return fail(response.error().message());
    const auto& a = *response;
    if (a.code < 200 || a.code >= 400) return {c.is_hook, fmt::format("HTTP probe failed with statuscode: {}", a.code)};
    if (a.code < 300) return {true, a.body};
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
check_result ask_health(const network_check& check, std::chrono::steady_clock::time_point deadline) {
  auto where = text::join_host_port(check.host, check.port);
  auto limit = text::format_duration(std::chrono::microseconds(check.timeout_us));
  check_connection wire(deadline);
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

check_result carry_out(const network_check& check) {
  auto deadline = steady::now() + std::chrono::microseconds(check.timeout_us);
  if (check.what == network_check::kind::grpc || check.what == network_check::kind::grpc_tls)
    return ask_health(check, deadline);
  if (check.what != network_check::kind::tcp) return fetch(check, deadline);
  connection wire(deadline);
  int problem = wire.open(check.host, check.port);
  if (problem == 0) return {true, ""};
  auto where = text::join_host_port(check.host, check.port);
  if (problem == ETIMEDOUT) return {false, fmt::format("dial tcp {}: i/o timeout", where)};
  return {false, fmt::format("dial tcp {}: connect: {}", where, errno_text(problem))};
}

} // namespace troupe::actors::kubelet
