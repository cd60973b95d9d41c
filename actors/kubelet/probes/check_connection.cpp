#include "actors/kubelet/probes/check_connection.hpp"
#include "net/asio/guard.hpp"
#include "net/process/poll.hpp"
#include <algorithm>
#include <array>
#include <cerrno>
#include <nghttp2/nghttp2.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::actors::kubelet {

check_connection::~check_connection() {
  ssl_.reset();
  if (fd_ >= 0) ::close(fd_);
}

bool check_connection::wait(short events) {
  constexpr std::chrono::milliseconds stop_poll{250};
  while (!stop_.stop_requested()) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline_ - std::chrono::steady_clock::now());
    if (left.count() <= 0) break;
    pollfd p{fd_, events, 0};
    if (const int ready = net::process::poll_for(p, std::min(left, stop_poll)); ready != 0) return ready > 0;
  }
  return false;
}

template <class Step> int check_connection::tls(Step step) {
  for (;;) {
    int n = step();
    if (n > 0) return n;
    auto what = SSL_get_error(ssl_.get(), n);
    if (what == SSL_ERROR_ZERO_RETURN) return 0;
    if (what == SSL_ERROR_WANT_READ ? !wait(POLLIN) : what == SSL_ERROR_WANT_WRITE ? !wait(POLLOUT) : true) return -1;
  }
}

int check_connection::open(const std::string& host, std::uint16_t port) {
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) return EADDRNOTAVAIL;
  std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> guard(found, &::freeaddrinfo);
  // "localhost" has two addresses, and many servers listen on only one.
  int problem = EADDRNOTAVAIL;
  for (const auto* address = found; address && problem != 0 && problem != ETIMEDOUT; address = address->ai_next)
    problem = connect_to(*address);
  return problem;
}

int check_connection::connect_to(const addrinfo& address) {
  if (fd_ >= 0) ::close(fd_);
  fd_ = ::socket(address.ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd_ < 0) return errno;
  if (::connect(fd_, address.ai_addr, address.ai_addrlen) == 0) return 0;
  if (errno != EINPROGRESS) return errno;
  if (!wait(POLLOUT)) return ETIMEDOUT;
  int problem = 0;
  socklen_t size = sizeof problem;
  ::getsockopt(fd_, SOL_SOCKET, SO_ERROR, &problem, &size);
  return problem;
}

bool check_connection::start_tls(const std::string& host, std::string_view alpn) {
  context_.reset(SSL_CTX_new(TLS_client_method()));
  if (!context_) return false;
  SSL_CTX_set_verify(context_.get(), SSL_VERIFY_NONE, nullptr);
  ssl_.reset(SSL_new(context_.get()));
  SSL_set_fd(ssl_.get(), fd_);
  SSL_set_tlsext_host_name(ssl_.get(), host.c_str());
  if (!alpn.empty()) {
    std::string offer(1, static_cast<char>(alpn.size()));
    offer += alpn;
    const auto* bytes = reinterpret_cast<const unsigned char*>(offer.data());
    if (SSL_set_alpn_protos(ssl_.get(), bytes, static_cast<unsigned>(offer.size())) != 0) return false;
  }
  return tls([this] { return SSL_connect(ssl_.get()); }) > 0;
}

bool check_connection::write(std::string_view bytes) {
  while (!bytes.empty()) {
    auto n = ssl_ ? tls([&] { return SSL_write(ssl_.get(), bytes.data(), static_cast<int>(bytes.size())); })
                  : static_cast<int>(::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL));
    if (n > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(n));
    } else if (ssl_ || errno != EAGAIN || !wait(POLLOUT)) {
      return false;
    }
  }
  return true;
}

int check_connection::read(char* into, int size) {
  if (ssl_) return std::max(tls([&] { return SSL_read(ssl_.get(), into, size); }), -1);
  for (;;) {
    auto n = ::recv(fd_, into, static_cast<std::size_t>(size), 0);
    if (n >= 0) return static_cast<int>(n);
    if (errno == EINTR) continue;
    if (errno != EAGAIN || !wait(POLLIN)) return -1;
  }
}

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
