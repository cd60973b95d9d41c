#pragma once
#include "net/curl/session.hpp"

namespace troupe::net::s3 {

/// The network, the clock and the random source of a client. It carries one request at a time, and its calls block.
class transport {
public:
  virtual ~transport() = default;
  /// Aborts the previous response, and waits for the head of the next one.
  [[nodiscard]] virtual curl::result<curl::response_head> send(curl::request request) = 0;
  /// Returns the next bytes of the body, or 0 at its end.
  [[nodiscard]] virtual curl::result<std::size_t> read(std::span<char> into) = 0;
  /// Returns false, early, on cancellation.
  [[nodiscard]] virtual bool sleep(std::chrono::milliseconds duration) = 0;
  [[nodiscard]] virtual std::chrono::steady_clock::time_point now() const = 0;
  [[nodiscard]] virtual std::uint8_t jitter() = 0;
};

/// Every wait fails once `canceled` is true. It may be null.
[[nodiscard]] std::unique_ptr<transport> curl_transport(tls::context trust,
                                                        std::shared_ptr<const std::atomic<bool>> canceled);

} // namespace troupe::net::s3
