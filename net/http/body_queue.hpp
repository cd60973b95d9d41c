#pragma once
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <mutex>

namespace troupe::net::http {

/// Limits the total size of the request bodies that are being handled, because handling one takes several times its
/// size in memory. Further requests wait in order. A body that is larger than the limit is handled alone. Thread safe.
class body_queue : public std::enable_shared_from_this<body_queue> {
public:
  /// A request counts as being handled until its ticket is destroyed.
  using ticket = std::shared_ptr<void>;
  struct entry {
    std::size_t bytes = 0;
    std::function<void(ticket)> start; ///< Runs on any thread.
    std::function<bool()> abandoned;   ///< Whether the client has disconnected
  };

  explicit body_queue(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Returns null if the request must wait.
  [[nodiscard]] ticket try_start(std::size_t bytes);
  void enqueue(entry request);

private:
  [[nodiscard]] bool fits(std::size_t bytes) const { return active_bytes_ == 0 || active_bytes_ + bytes <= bytes_max_; }
  [[nodiscard]] ticket issue(std::size_t bytes);
  void release(std::size_t bytes);

  const std::size_t bytes_max_;
  std::mutex mutex_;
  std::size_t active_bytes_ = 0, bytes_since_sweep_ = 0;
  std::list<entry> waiting_;
  bool starting_ = false;
};

} // namespace troupe::net::http
