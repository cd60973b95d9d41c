#pragma once
#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

namespace troupe::policies {

/// A sample of one thread that runs actors.
struct worker_activity {
  std::uint64_t jobs = 0;  ///< How many jobs it has started. A job handles a few messages of one actor.
  std::uint64_t actor = 0; ///< The ID of the running actor, or 0 if the thread is idle
};

/// Tells a process that hangs from one that is slow. It ignores the length of queues and the state of the cluster.
class stall_detector {
public:
  using duration = std::chrono::microseconds;

  explicit stall_detector(duration timeout) : timeout_(timeout) {}

  /// Returns the actor that has been in one job for the whole timeout, or 0 if not even a timer has fired for minutes.
  /// `interval` is the planned time between samples, so that a suspension of the process does not count.
  [[nodiscard]] std::optional<std::uint64_t> observe(const std::vector<worker_activity>& sample, duration interval);

private:
  struct worker {
    std::uint64_t jobs = 0;
    duration unchanged{};
  };
  duration timeout_;
  std::vector<worker> workers_;
};

} // namespace troupe::policies
