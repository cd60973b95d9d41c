#include "policies/framework/health/disk_health.hpp"
#include <algorithm>
#include <utility>

namespace troupe::policies::health {

namespace {
constexpr std::uint64_t ticks_of_hung_disk = 6;
constexpr std::chrono::seconds disk_probe_interval{5};
/// ext4 counts up to 16 MiB as free that no file can get.
constexpr std::uint64_t disk_headroom_max = 32 << 20;
} // namespace

void disk_health::waited() {
  if (++ticks_ >= ticks_of_hung_disk) is_hung_ = true;
}

std::chrono::seconds disk_health::responded(const disk_space& space) {
  // Only a timely response ends a hang, so that a disk that stalls on every probe does not flap.
  is_hung_ = std::exchange(ticks_, 0U) >= ticks_of_hung_disk;
  const auto headroom = std::min(disk_headroom_max, space.total / 8);
  is_full_ = space.available < (is_full_ ? 2 * headroom : headroom);
  return is_hung_ ? tick_interval : disk_probe_interval;
}

} // namespace troupe::policies::health
