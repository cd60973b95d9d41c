#pragma once
#include <atomic>
#include <cstdint>

namespace troupe::actors::capacity {

/// The last reading of the store's file system. The disk monitor writes it, so that the capacity monitor need not wake.
struct store_space {
  std::atomic<std::int64_t> free_bytes{-1}; ///< It is -1 before the first reading.
  std::atomic<std::uint64_t> total_bytes{0};
};

} // namespace troupe::actors::capacity
