#include "net/link/throttle.hpp"
#include <algorithm>

namespace troupe::net::link {

throttle::clock::duration throttle::charge(std::size_t frames, std::size_t bytes, clock::time_point now) {
  const auto time_for = [](std::size_t amount, std::size_t per_second) {
    const std::chrono::duration<double> seconds(static_cast<double>(amount) / static_cast<double>(per_second));
    return std::chrono::round<clock::duration>(seconds);
  };
  frames_due_ = std::max(frames_due_, now) + time_for(frames, frames_per_second);
  bytes_due_ = std::max(bytes_due_, now) + time_for(bytes, bytes_per_second);
  return std::max(std::max(frames_due_, bytes_due_) - now - burst, clock::duration::zero());
}

} // namespace troupe::net::link
