#include "policies/volumes/interface/cache_eviction.hpp"
#include <algorithm>

namespace troupe::policies::cluster {

std::vector<std::string> caches_to_evict(std::vector<cache_usage> caches, std::int64_t disk_bytes,
                                         std::int64_t spare_bytes) {
  constexpr std::chrono::days unused_max{30};
  auto available = spare_bytes;
  for (const auto& each : caches)
    available += each.bytes;
  // Pods need the free space more, so the caches take at most half of it.
  auto allowed = std::min({disk_bytes / 10, std::int64_t{2} << 30, available / 2});
  std::ranges::sort(caches, {}, &cache_usage::unused_for);
  std::vector<std::string> evicted;
  for (auto& each : caches) {
    if (each.unused_for <= unused_max && each.bytes <= allowed)
      allowed -= each.bytes;
    else
      evicted.push_back(std::move(each.name));
  }
  return evicted;
}

} // namespace troupe::policies::cluster
