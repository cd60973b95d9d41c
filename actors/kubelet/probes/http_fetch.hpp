#pragma once
#include "actors/kubelet/probes/prober.hpp"
#include "net/process/fd.hpp"
#include <cerrno>
#include <chrono>
#include <optional>
#include <poll.h>
#include <stop_token>

namespace troupe::actors::kubelet {

/// Blocks until the check has finished. `redirect` is the first response, if a `plain_check` has already received it.
[[nodiscard]] check_result carry_out(const network_check& check, std::string_view redirect = {},
                                     const std::stop_token& stop = {});

/// A TCP or HTTP/1 check of an IP address. It never blocks, so one thread can run many.
class plain_check {
public:
  /// Returns nothing if the check needs `carry_out`.
  [[nodiscard]] static std::optional<plain_check> start(const shared<network_check>& check);

  [[nodiscard]] pollfd awaited() const;
  /// Call this when the awaited event has occurred, and periodically to detect the timeout.
  void advance(int poll_events);
  [[nodiscard]] bool is_done() const { return is_done_; }
  /// Returns nothing for a redirect. `carry_out(remainder(), received())` follows it in the remaining time.
  [[nodiscard]] std::optional<check_result> result() const;
  [[nodiscard]] network_check remainder() const;
  [[nodiscard]] const std::string& received() const { return received_; }

private:
  explicit plain_check(shared<network_check> check) : check_(std::move(check)) {}
  [[nodiscard]] bool is_sending() const { return connect_error_ != 0 || !unsent_.empty(); }
  void send();
  void receive(bool has_peer_closed);

  shared<network_check> check_;
  std::chrono::steady_clock::time_point deadline_;
  net::process::fd socket_;
  std::string unsent_, received_;
  int connect_error_ = ETIMEDOUT; ///< 0 once it is connected
  bool is_closed_ = false, is_done_ = false;
};

} // namespace troupe::actors::kubelet
