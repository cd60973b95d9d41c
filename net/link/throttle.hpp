#pragma once
#include <chrono>
#include <cstddef>

namespace troupe::net::link {

/// Limits the rate at which a server reads from one worker. The rates exceed those of any healthy worker. On a server
/// that is too slow for them, the limit on mailboxes applies first.
class throttle {
public:
  using clock = std::chrono::steady_clock;
  static constexpr std::size_t frames_per_second = 20'000, bytes_per_second = std::size_t{256} << 20;
  /// An idle link saves up the allowance of this time.
  static constexpr std::chrono::seconds burst{2};

  /// Counts the result of one read, and returns how long the next read must wait.
  [[nodiscard]] clock::duration charge(std::size_t frames, std::size_t bytes, clock::time_point now);

private:
  /// The times at which a sender at the limit would have finished sending all that was counted
  clock::time_point frames_due_, bytes_due_;
};

} // namespace troupe::net::link
