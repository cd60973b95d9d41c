#pragma once
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <poll.h>

namespace troupe::net::process {

/// Like poll(2) for one descriptor, but a signal neither ends nor extends the wait. A negative timeout counts as 0.
[[nodiscard]] inline int poll_for(pollfd& event, std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  for (;;) {
    const int ready = ::poll(&event, 1, std::max(static_cast<int>(timeout.count()), 0));
    if (ready >= 0 || errno != EINTR) return ready;
    timeout = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  }
}

} // namespace troupe::net::process
