#pragma once
#include <chrono>
#include <cstdint>

namespace troupe::policies::health {

/// In bytes. A file system of unknown size has a total of 0.
struct disk_space {
  std::uint64_t total = 0, available = 0;
  std::uint64_t store_available = 0; ///< For the storage quota. The store can have its own file system.
  std::uint64_t store_total = 0;
};

/// Decides from periodic probes whether a disk hangs or is full. It counts ticks instead of reading a clock, so that a
/// paused process does not blame its disk.
class disk_health {
public:
  static constexpr std::chrono::seconds tick_interval{1};

  /// Call it for each tick during which a probe has failed or has not returned.
  void waited();
  /// Returns the time until the next probe.
  std::chrono::seconds responded(const disk_space& space);

  [[nodiscard]] bool is_hung() const { return is_hung_; }
  [[nodiscard]] bool is_full() const { return is_full_; }

private:
  std::uint64_t ticks_ = 0;
  bool is_hung_ = false, is_full_ = false;
};

} // namespace troupe::policies::health
