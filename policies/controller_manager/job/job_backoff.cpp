#include "policies/controller_manager/job/job_backoff.hpp"
#include "policies/api/views/core_v1.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

constexpr api::duration first_delay = std::chrono::seconds(10), longest_delay = std::chrono::minutes(6);
/// More failures than this do not make the delay longer.
constexpr std::size_t failures_that_count = 7;

auto earliest_of(const std::map<std::string, api::time_point, std::less<>>& ends) {
  return std::ranges::min_element(ends, {}, [](auto& e) { return e.second; });
}

} // namespace

void note_failures(job_failures& known, const job_census& census) {
  if (known.job_uid != census.job->uid()) known = {std::string(census.job->uid()), {}, {}};
  for (auto& pod : census.pods) {
    // Pods that were removed as surplus did not fail; they are deleted without finalizer.
    if (!is_tracked(*pod) && pod->deleting()) continue;
    if (corev1::pod(*pod).status().phase() == "Succeeded")
      known.last_success = std::max(known.last_success.value_or(api::time_point::min()), end_of(*pod));
    else if (census.has_failed(*pod)) known.ends.try_emplace(std::string(pod->uid()), end_of(*pod));
  }
  if (known.last_success) std::erase_if(known.ends, [&](auto& e) { return e.second <= *known.last_success; });
  while (known.ends.size() > failures_that_count) known.ends.erase(earliest_of(known.ends));
}

api::duration job_backoff(std::int64_t failures, api::time_point last_end, api::time_point now) {
  if (failures <= 0) return {};
  auto delay = first_delay;
  for (std::int64_t i = 1; i < failures && delay < longest_delay; ++i) delay *= 2;
  return std::max(last_end + std::min(delay, longest_delay) - now, api::duration{});
}

api::duration job_backoff(const job_failures& known, api::time_point now) {
  if (known.ends.empty()) return {};
  auto last = std::ranges::max_element(known.ends, {}, [](auto& e) { return e.second; });
  return job_backoff(static_cast<std::int64_t>(known.ends.size()), last->second, now);
}

} // namespace troupe::policies::controllers
