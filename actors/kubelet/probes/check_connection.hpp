#pragma once
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <netdb.h>
#include <openssl/ssl.h>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors::kubelet {

/// A connection of a probe: non-blocking, with waits that end at a deadline. With TLS, certificates are not verified.
class check_connection {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// After a stop request, every wait fails.
  check_connection(time_point deadline, std::stop_token stop) : deadline_(deadline), stop_(std::move(stop)) {}
  ~check_connection();
  check_connection(const check_connection&) = delete;
  check_connection& operator=(const check_connection&) = delete;

  /// 0 or an errno.
  int open(const std::string& host, std::uint16_t port);
  bool start_tls(const std::string& host, std::string_view alpn = {});
  bool write(std::string_view bytes);
  /// Bytes read, 0 at the end, -1 when the time is over or the connection broke.
  int read(char* into, int size);

private:
  int connect_to(const addrinfo& address);
  bool wait(short events);
  template <class Step> int tls(Step step);

  struct free_context {
    void operator()(SSL_CTX* p) const { SSL_CTX_free(p); }
  };
  struct free_ssl {
    void operator()(SSL* p) const { SSL_free(p); }
  };
  time_point deadline_;
  std::stop_token stop_;
  int fd_ = -1;
  std::unique_ptr<SSL_CTX, free_context> context_;
  std::unique_ptr<SSL, free_ssl> ssl_;
};

using header_list = std::vector<std::pair<std::string, std::string>>;

struct http2_response {
  std::map<std::string, std::string, std::less<>> fields; ///< Headers and trailers
  std::string body;                                       ///< Only the start of a long one
};

/// Sends one request on a new connection. `headers` starts with the pseudo-headers. Returns nothing if the server does
/// not speak HTTP/2, resets the stream or does not respond in time.
[[nodiscard]] std::optional<http2_response> call_http2(check_connection& wire, const header_list& headers,
                                                       std::string_view body = {});

} // namespace troupe::actors::kubelet
