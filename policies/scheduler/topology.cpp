#include "policies/scheduler/topology.hpp"
#include <algorithm>

namespace troupe::policies::scheduling {

void domain_counts::add(const pods_by_node& pods, std::int64_t times) {
  auto end = std::min(pods.size(), where->domains.size());
  for (std::size_t slot = 0; slot < end; ++slot)
    if (pods[slot] != 0) add_at(slot, pods[slot] * times);
}

void domain_counts::add_at(std::size_t slot, std::int64_t amount) {
  if (auto domain = where->of(slot); domain != topology::none) counts[static_cast<std::size_t>(domain)] += amount;
}

std::int64_t domain_counts::at(std::size_t slot) const noexcept {
  auto domain = where->of(slot);
  return domain == topology::none ? 0 : counts[static_cast<std::size_t>(domain)];
}

} // namespace troupe::policies::scheduling
