#pragma once
#include "net/curl/request.hpp"
#include "net/tls/context.hpp"
#include <atomic>
#include <span>
#include <stop_token>

namespace troupe::net::curl {

struct session_limits {
  std::chrono::milliseconds silence{60'000};           ///< the longest wait for a response head or for more of a body
  std::shared_ptr<const std::atomic<bool>> given_up{}; ///< When it becomes true, every wait fails. May be null.
  std::stop_token stop{};                              ///< A stop request has the same effect.

  [[nodiscard]] bool canceled() const { return (given_up && *given_up) || stop.stop_requested(); }
  /// Returns false, early, on cancellation.
  [[nodiscard]] bool sleep(std::chrono::milliseconds duration) const;
};

/// A blocking client that sends one request at a time, streams the response, and keeps its connections alive. It does
/// not follow redirects. One thread at a time may use it.
class session {
public:
  session(tls::context trust, session_limits limits);
  ~session();

  /// Waits for the head of the response. Aborts the previous response if it was not read to its end.
  [[nodiscard]] result<response_head> send(request what);
  /// The next bytes of the body; 0 at its end. Call it only after `send` has succeeded.
  [[nodiscard]] result<std::size_t> read(std::span<char> into);
  /// The rest of the body, which must arrive within `timeout`.
  [[nodiscard]] result<std::string> read_all(std::size_t bytes_max, std::chrono::milliseconds timeout);

private:
  struct state;
  std::unique_ptr<state> state_;
};

} // namespace troupe::net::curl
