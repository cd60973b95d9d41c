#include "net/http/body_queue.hpp"
#include <utility>

namespace troupe::net::http {

body_queue::ticket body_queue::issue(std::size_t bytes) {
  active_bytes_ += bytes;
  return {this, [queue = shared_from_this(), bytes](void*) { queue->release(bytes); }};
}

body_queue::ticket body_queue::try_start(std::size_t bytes) {
  const std::scoped_lock lock(mutex_);
  return waiting_.empty() && fits(bytes) ? issue(bytes) : nullptr;
}

void body_queue::enqueue(entry request) {
  {
    const std::scoped_lock lock(mutex_);
    // No other limit counts the bodies of clients that have disconnected.
    bytes_since_sweep_ += request.bytes;
    if (bytes_since_sweep_ >= bytes_max_) {
      bytes_since_sweep_ = 0;
      waiting_.remove_if([](const entry& each) { return each.abandoned(); });
    }
    waiting_.push_back(std::move(request));
  }
  release(0);
}

void body_queue::release(std::size_t bytes) {
  std::unique_lock lock(mutex_);
  active_bytes_ -= bytes;
  // A request that drops its ticket at once must not make this function recursive.
  if (std::exchange(starting_, true)) return;
  while (!waiting_.empty() && fits(waiting_.front().bytes)) {
    {
      const auto next = std::move(waiting_.front());
      waiting_.pop_front();
      auto issued = issue(next.bytes);
      lock.unlock();
      next.start(std::move(issued));
    }
    lock.lock();
  }
  starting_ = false;
}

} // namespace troupe::net::http
