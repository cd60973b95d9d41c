#pragma once
#include "net/curl/request.hpp"
#include "net/tls/context.hpp"
#include <functional>
#include <mutex>

namespace troupe::net::curl {

struct response {
  response_head head;
  std::string body;
};

/// Sends any number of concurrent requests from one thread of its own, and keeps their connections alive. It follows
/// redirects that keep the method and do not leave HTTPS; the Authorization header is not sent to another origin.
/// Thread-safe.
class client {
public:
  struct options {
    tls::context trust; ///< Requests share connections only if they have copies of the same context.
    std::chrono::milliseconds timeout{30'000}; ///< for the whole response, including redirects
    std::size_t body_max = 256 << 20;
  };
  using handler = std::function<void(result<response>)>;

  client();
  /// Fails the requests that are still running.
  ~client();

  /// `done` is called exactly once, on the client's thread, or before `send` returns if libcurl cannot be loaded. It
  /// must not block or throw.
  void send(request what, options how, handler done);

private:
  class worker;
  std::unique_ptr<worker> worker_;
  std::once_flag started_;
};

} // namespace troupe::net::curl
