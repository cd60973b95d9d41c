#pragma once
#include <algorithm>
#include <atomic>
#include <memory>

namespace troupe::actors::kubelet {

/// A starting container's part of the node's memory for environments and command lines. A small Pod can expand to
/// megabytes through references, so the limits of API objects do not bound them.
class environment_reservation {
public:
  /// Ordinary containers stay below this, so they start even when others have used up the limit.
  static constexpr std::size_t free_bytes = std::size_t{128} << 10;

  explicit environment_reservation(std::shared_ptr<std::atomic<std::size_t>> node_bytes)
      : node_bytes_(std::move(node_bytes)) {}
  environment_reservation(const environment_reservation&) = delete;
  environment_reservation& operator=(const environment_reservation&) = delete;
  ~environment_reservation() { *node_bytes_ -= counted_; }

  /// Replaces the previous size. Returns false, without a change, if the node would exceed `limit`.
  [[nodiscard]] bool resize(std::size_t bytes, std::size_t limit) {
    const auto wanted = std::max(bytes, free_bytes) - free_bytes;
    auto used = node_bytes_->load();
    do {
      if (wanted > counted_ && used - counted_ + wanted > limit) return false;
    } while (!node_bytes_->compare_exchange_weak(used, used - counted_ + wanted));
    counted_ = wanted;
    return true;
  }

private:
  std::shared_ptr<std::atomic<std::size_t>> node_bytes_;
  std::size_t counted_ = 0;
};

} // namespace troupe::actors::kubelet
