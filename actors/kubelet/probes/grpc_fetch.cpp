#include "actors/kubelet/probes/http2_call.hpp"
#include "actors/kubelet/probes/http_fetch.hpp"
#include "net/rpc/wire.hpp"
#include "policies/api/release.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/varint.hpp"
#include <algorithm>
#include <array>
#include <charconv>
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace {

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

} // namespace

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

} // namespace troupe::actors::kubelet
