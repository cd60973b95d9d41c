#pragma once
#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <string>

namespace troupe::actors::kubelet {

/// One pod's part of the node's memory for the environments and command lines of containers. A small Pod can expand to
/// megabytes through references, so the limits of API objects do not bound them.
class environment_reservation {
public:
  using counter = std::shared_ptr<std::atomic<std::size_t>>;
  /// Ordinary pods stay below this, so they start even when others have used up the limit.
  static constexpr std::size_t free_bytes = std::size_t{128} << 10;

  environment_reservation() = default;
  environment_reservation(const environment_reservation&) = delete;
  environment_reservation& operator=(const environment_reservation&) = delete;
  ~environment_reservation() {
    if (node_bytes_) *node_bytes_ -= counted(total_);
  }

  /// Replaces the container's previous size. Returns false, without a change, if the node would exceed `limit`.
  [[nodiscard]] bool resize(const counter& node_bytes, std::size_t limit, const std::string& container,
                            std::size_t bytes) {
    node_bytes_ = node_bytes;
    auto& previous = containers_[container];
    const auto total = total_ - previous + bytes, before = counted(total_), after = counted(total);
    auto used = node_bytes->load();
    do {
      if (after > before && used - before + after > limit) return false;
    } while (!node_bytes->compare_exchange_weak(used, used - before + after));
    previous = bytes;
    total_ = total;
    return true;
  }

private:
  static std::size_t counted(std::size_t bytes) { return std::max(bytes, free_bytes) - free_bytes; }

  counter node_bytes_;
  std::map<std::string, std::size_t> containers_;
  std::size_t total_ = 0;
};

} // namespace troupe::actors::kubelet
