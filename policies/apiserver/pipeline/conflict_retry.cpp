#include "policies/apiserver/pipeline/conflict_retry.hpp"
#include "policies/text/duration.hpp"
#include <algorithm>

namespace troupe::policies::pipeline {

std::chrono::nanoseconds retry_timeout(std::string_view option) {
  constexpr std::chrono::nanoseconds limit = std::chrono::seconds(34); // kube-apiserver's limit for a write
  const auto requested = text::parse_duration(option);
  return requested && requested->count() > 0 ? std::min(*requested, limit) : limit;
}

std::chrono::microseconds conflict_backoff(int conflicts, int immediate, std::uint64_t random) {
  if (conflicts <= immediate) return {};
  // The limit is low, because new writers do not wait, and later writes of the object queue behind this one.
  const std::uint64_t range = 1000ULL << std::min(conflicts - immediate, 5);
  return std::chrono::microseconds(1 + random % range);
}

} // namespace troupe::policies::pipeline
