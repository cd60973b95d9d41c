#include "policies/store/interface/first_revision.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cluster {

error_or<std::int64_t> first_revision_after(const fork_facts& facts) {
  constexpr std::int64_t unknown_writes = 1'000'000'000; // As etcd recommends for Kubernetes
  constexpr std::int64_t clock_start = 1'767'225'600;    // 2026-01-01
  constexpr std::int64_t revisions_per_second = std::int64_t{1} << 20;
  // A clock that is far in the future leaves half of the revisions, which is enough for 500,000 more restores.
  constexpr std::int64_t clock_end = clock_start + (revision_limit / 2 / revisions_per_second);
  constexpr std::int64_t known_max = revision_limit - (revision_limit / 8);

  if (facts.newest_revision > known_max)
    return failure(fmt::format("the store's revision {} is too close to the limit of 2^53", facts.newest_revision));
  const auto known = std::max(facts.newest_revision, facts.previous_restore <= known_max ? facts.previous_restore : 0);
  const auto by_clock = (std::clamp(facts.now_seconds, clock_start, clock_end) - clock_start) * revisions_per_second;
  if (by_clock <= known + unknown_writes) return known + unknown_writes + facts.random;
  // A larger offset would reorder restores that are more than a minute apart.
  return by_clock + (facts.random % (60 * revisions_per_second));
}

} // namespace troupe::policies::cluster
