#include "actors/kubelet/probes/check_connection.hpp"
#include "actors/kubelet/probes/http_fetch.hpp"
#include "net/asio/guard.hpp"
#include "net/rpc/wire.hpp"
#include "policies/api/release.hpp"
#include "policies/text/duration.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>
#include <array>
#include <charconv>
#include <fmt/format.h>
#include <map>
#include <nghttp2/nghttp2.h>

namespace troupe::actors::kubelet {

namespace {

constexpr std::size_t message_max = std::size_t{64} * 1024;
constexpr std::string_view health_method = "/grpc.health.v1.Health/Check";

/// HealthCheckRequest{service = 1} behind the prefix of a gRPC message.
std::string health_request(std::string_view service) {
  std::string message;
  if (!service.empty()) {
    message = "\x0a";
    auto size = service.size();
    for (; size > 127; size >>= 7U)
      message += static_cast<char>(0x80U | (size & 0x7fU));
    message += static_cast<char>(size);
    message += service;
  }
  std::string prefix(net::rpc::prefix_bytes, '\0');
  net::rpc::write_prefix(prefix.data(), static_cast<std::uint32_t>(message.size()));
  return prefix + message;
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

/// One call on a connection of its own.
struct health_call {
  std::string out, body;
  std::map<std::string, std::string, std::less<>> fields; ///< of head and trailer
  bool ended = false;

  static health_call& of(void* user) { return *static_cast<health_call*>(user); }

  static ssize_t give(nghttp2_session*, std::int32_t, std::uint8_t* into, std::size_t room, std::uint32_t* flags,
                      nghttp2_data_source* source, void*) {
    auto& left = of(source->ptr).out;
    auto size = std::min(room, left.size());
    std::copy_n(left.begin(), size, into);
    left.erase(0, size);
    if (left.empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(size);
  }
  static int field(nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name, std::size_t name_size,
                   const std::uint8_t* value, std::size_t value_size, std::uint8_t, void* user) {
    of(user).fields[{reinterpret_cast<const char*>(name), name_size}] = {reinterpret_cast<const char*>(value),
                                                                         value_size};
    return 0;
  }
  static int data(nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* bytes, std::size_t size,
                  void* user) {
    auto& body = of(user).body;
    if (body.size() + size > message_max) return NGHTTP2_ERR_CALLBACK_FAILURE;
    body.append(reinterpret_cast<const char*>(bytes), size);
    return 0;
  }
  static int closed(nghttp2_session*, std::int32_t, std::uint32_t, void* user) {
    of(user).ended = true;
    return 0;
  }

  /// False if the server does not speak HTTP/2, or not in time.
  bool run(check_connection& wire, const std::string& authority) {
    nghttp2_session_callbacks* made = nullptr;
    nghttp2_session_callbacks_new(&made);
    std::unique_ptr<nghttp2_session_callbacks, decltype(&nghttp2_session_callbacks_del)> callbacks(
        made, &nghttp2_session_callbacks_del);
    constexpr int failure = NGHTTP2_ERR_CALLBACK_FAILURE;
    nghttp2_session_callbacks_set_on_header_callback(made, &net::c_callback<&field, failure>);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(made, &net::c_callback<&data, failure>);
    nghttp2_session_callbacks_set_on_stream_close_callback(made, closed);
    nghttp2_session* raw = nullptr;
    nghttp2_session_client_new(&raw, made, this);
    std::unique_ptr<nghttp2_session, decltype(&nghttp2_session_del)> session(raw, &nghttp2_session_del);
    nghttp2_submit_settings(raw, NGHTTP2_FLAG_NONE, nullptr, 0);
    auto pair = [](std::string_view name, std::string_view value) {
      auto bytes = [](std::string_view t) { return reinterpret_cast<std::uint8_t*>(const_cast<char*>(t.data())); };
      return nghttp2_nv{bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
    };
    std::array head{pair(":method", "POST"),
                    pair(":scheme", "http"),
                    pair(":path", health_method),
                    pair(":authority", authority),
                    pair("content-type", "application/grpc"),
                    pair("te", "trailers"),
                    pair("user-agent", "kube-probe/" TROUPE_KUBERNETES_RELEASE)};
    nghttp2_data_provider body_source{{.ptr = this}, give};
    nghttp2_submit_request(raw, nullptr, head.data(), head.size(), &body_source, nullptr);
    std::array<char, 4096> block{};
    while (!ended) {
      const std::uint8_t* bytes = nullptr;
      for (ssize_t n = 0; (n = nghttp2_session_mem_send(raw, &bytes)) > 0;)
        if (!wire.write({reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(n)})) return false;
      int n = wire.read(block.data(), static_cast<int>(block.size()));
      if (n <= 0) return false;
      auto taken = nghttp2_session_mem_recv(raw, reinterpret_cast<const std::uint8_t*>(block.data()),
                                            static_cast<std::size_t>(n));
      if (taken < 0) return false;
    }
    return true;
  }
};

} // namespace

check_result ask_health(const network_check& check, std::chrono::steady_clock::time_point deadline) {
  auto where = text::join_host_port(check.host, check.port);
  auto limit = text::format_duration(std::chrono::microseconds(check.timeout_us));
  check_connection wire(deadline);
  if (wire.open(check.host, check.port) != 0)
    return {false, fmt::format("timeout: failed to connect service \"{}\" within {}: context deadline exceeded", where,
                               limit)};
  health_call call;
  call.out = health_request(check.path);
  if (!call.run(wire, where)) {
    if (std::chrono::steady_clock::now() >= deadline)
      return {false, fmt::format("timeout: health rpc did not complete within {}", limit)};
    return {false,
            "error: health rpc probe failed: rpc error: code = Unavailable desc = the server does not speak gRPC"};
  }
  constexpr std::string_view unimplemented = "12", ok = "0";
  auto code = call.fields["grpc-status"], text = percent_decoded(call.fields["grpc-message"]);
  if (code == unimplemented)
    return {false, "error: this server does not implement the grpc health protocol (grpc.health.v1.Health): " + text};
  if (code != ok)
    return {false, fmt::format("error: health rpc probe failed: rpc error: code = {} desc = {}", code, text)};
  constexpr std::array<std::string_view, 4> names{"UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"};
  auto status = static_cast<std::size_t>(health_status(call.body));
  if (status == 1) return {true, "service healthy"};
  return {false,
          fmt::format("service unhealthy (responded with \"{}\")", status < names.size() ? names[status] : "UNKNOWN")};
}

} // namespace troupe::actors::kubelet
