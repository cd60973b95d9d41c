#include "actors/kubelet/probes/http2_call.hpp"
#include "net/asio/guard.hpp"
#include <algorithm>
#include <array>
#include <nghttp2/nghttp2.h>

namespace troupe::actors::kubelet {

namespace {

constexpr std::size_t body_bytes_max = 10 << 10, field_bytes_max = 64 << 10, received_bytes_max = 1 << 20;

struct http2_stream {
  std::string_view unsent;
  http2_response response{};
  std::size_t field_bytes = 0;
  bool ended = false, was_reset = false;

  static http2_stream& of(void* user) { return *static_cast<http2_stream*>(user); }

  static ssize_t read_body(nghttp2_session*, std::int32_t, std::uint8_t* into, std::size_t room, std::uint32_t* flags,
                           nghttp2_data_source*, void* user) {
    auto& left = of(user).unsent;
    const auto size = std::min(room, left.size());
    std::copy_n(left.begin(), size, into);
    left.remove_prefix(size);
    if (left.empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(size);
  }
  static int on_field(nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name, std::size_t name_size,
                      const std::uint8_t* value, std::size_t value_size, std::uint8_t, void* user) {
    auto& stream = of(user);
    stream.field_bytes += name_size + value_size;
    if (stream.field_bytes > field_bytes_max) return NGHTTP2_ERR_CALLBACK_FAILURE;
    stream.response.fields[std::string(name, name + name_size)].assign(value, value + value_size);
    return 0;
  }
  static int on_data(nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* bytes, std::size_t size,
                     void* user) {
    auto& stream = of(user);
    stream.response.body.append(bytes, bytes + size);
    if (stream.response.body.size() >= body_bytes_max) stream.ended = true;
    return 0;
  }
  static int on_close(nghttp2_session*, std::int32_t, std::uint32_t error, void* user) {
    of(user).ended = true;
    of(user).was_reset = error != NGHTTP2_NO_ERROR;
    return 0;
  }
};

std::unique_ptr<nghttp2_session, decltype(&nghttp2_session_del)> new_client_session(http2_stream& stream) {
  nghttp2_session_callbacks* callbacks = nullptr;
  if (nghttp2_session_callbacks_new(&callbacks) != 0) throw std::bad_alloc();
  constexpr int failure = NGHTTP2_ERR_CALLBACK_FAILURE;
  nghttp2_session_callbacks_set_on_header_callback(callbacks, &net::c_callback<&http2_stream::on_field, failure>);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks,
                                                            &net::c_callback<&http2_stream::on_data, failure>);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, http2_stream::on_close);
  nghttp2_session* session = nullptr;
  const int error = nghttp2_session_client_new(&session, callbacks, &stream);
  nghttp2_session_callbacks_del(callbacks);
  if (error != 0) throw std::bad_alloc();
  return {session, &nghttp2_session_del};
}

} // namespace

std::optional<http2_response> call_http2(check_connection& wire, const header_list& headers, std::string_view body) {
  http2_stream stream{body};
  const auto session = new_client_session(stream);
  const nghttp2_settings_entry no_push{NGHTTP2_SETTINGS_ENABLE_PUSH, 0};
  nghttp2_submit_settings(session.get(), NGHTTP2_FLAG_NONE, &no_push, 1);
  const auto bytes = [](const std::string& s) { return reinterpret_cast<std::uint8_t*>(const_cast<char*>(s.data())); };
  std::vector<nghttp2_nv> head;
  head.reserve(headers.size());
  for (const auto& [name, value] : headers)
    head.push_back({bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
  const nghttp2_data_provider source{{}, http2_stream::read_body};
  nghttp2_submit_request(session.get(), nullptr, head.data(), head.size(), body.empty() ? nullptr : &source, nullptr);
  std::array<std::uint8_t, 4096> block{};
  for (std::size_t received = 0; !stream.ended;) {
    const std::uint8_t* out = nullptr;
    for (ssize_t n = 0; (n = nghttp2_session_mem_send(session.get(), &out)) > 0;)
      if (!wire.write({reinterpret_cast<const char*>(out), static_cast<std::size_t>(n)})) return std::nullopt;
    if (nghttp2_session_want_read(session.get()) == 0 || received > received_bytes_max) return std::nullopt;
    const int n = wire.read(reinterpret_cast<char*>(block.data()), static_cast<int>(block.size()));
    if (n <= 0 || nghttp2_session_mem_recv(session.get(), block.data(), static_cast<std::size_t>(n)) < 0)
      return std::nullopt;
    received += static_cast<std::size_t>(n);
  }
  if (stream.was_reset) return std::nullopt;
  return std::move(stream.response);
}

} // namespace troupe::actors::kubelet
