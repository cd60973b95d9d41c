#pragma once
#include <cstdint>
#include <utility>

namespace troupe::actors {

/// Credit for batches that a subscriber gives back in portions, so that not every batch costs a message there and one
/// back. A portion is at most half of what the sender began with, or it would run dry.
class credit_portions {
public:
  explicit credit_portions(std::uint32_t portion) : portion_(portion) {}
  /// One more batch was taken: so much is to be given back now, mostly nothing.
  [[nodiscard]] std::uint32_t taken() noexcept { return ++owed_ < portion_ ? 0 : std::exchange(owed_, 0); }

private:
  std::uint32_t portion_, owed_ = 0;
};

} // namespace troupe::actors
