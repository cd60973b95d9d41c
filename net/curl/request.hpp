#pragma once
#include "net/http/message.hpp"
#include "net/http/target.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tl/expected.hpp>

/// HTTP/1.1 requests to servers outside the cluster, sent with libcurl. Proxy variables, the fallback between IPv6 and
/// IPv4, and error messages follow Go's net/http.
namespace troupe::net::curl {

/// A request body that is read while it is sent.
struct body_stream {
  std::uint64_t size = 0;
  /// Fills at most `max` bytes and returns their number.
  std::function<error_or<std::size_t>(char* to, std::size_t max)> read;
};

struct request {
  std::string method = "GET";
  http::url url;
  http::headers fields{};
  std::shared_ptr<const std::string> body{};         ///< may be null
  std::chrono::milliseconds connect_timeout{30'000}; ///< includes the name lookup, the proxy and the TLS handshake
  std::optional<body_stream> stream{};               ///< instead of `body`
};

struct response_head {
  int status = 0;
  http::headers fields{};
};

struct error {
  enum class kind {
    connect, ///< no TCP connection was established
    closed,  ///< the server closed the connection before its response was complete
    timeout,
    canceled,
    other
  };
  kind what = kind::other;
  std::string message; ///< never contains the URL or a proxy's password
};

template <class T> using result = tl::expected<T, error>;

} // namespace troupe::net::curl
