#include "policies/controller_manager/job/job_scale.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/job/job_pod.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

constexpr api::duration first_delay = std::chrono::seconds(10), longest_delay = std::chrono::minutes(10);
/// More failures than this do not make the delay longer.
constexpr std::size_t failures_that_count = 7;

auto earliest_of(const std::map<std::string, api::time_point, std::less<>>& ends) {
  return std::ranges::min_element(ends, {}, [](auto& e) { return e.second; });
}

std::int64_t wanted_pods(const job_census& census) {
  auto& terms = census.terms;
  // The first success of a Job without completions means that the others are about to end, too.
  if (!terms.completions)
    return census.succeeded > 0 ? static_cast<std::int64_t>(census.active.size()) : terms.parallelism;
  return std::clamp<std::int64_t>(*terms.completions - census.succeeded, 0, terms.parallelism);
}

/// Pods that do the work of another, or none of the Job's, come first.
std::vector<api::object_ptr> surplus_pods(const job_census& census, std::size_t at_least, api::time_point now) {
  if (at_least == 0 && !census.terms.indexed) return {};
  auto candidates = census.active;
  sort_for_deletion(candidates, {}, now);
  std::vector<api::object_ptr> surplus, useful;
  if (census.terms.indexed) {
    std::set<std::int64_t> taken;
    for (auto pod = candidates.rbegin(); pod != candidates.rend(); ++pod) {
      auto index = census.index_of(**pod);
      (index && taken.insert(*index).second ? useful : surplus).push_back(*pod);
    }
    std::ranges::reverse(useful);
  } else {
    useful = std::move(candidates);
  }
  for (auto pod = useful.begin(); surplus.size() < at_least && pod != useful.end(); ++pod) surplus.push_back(*pod);
  return surplus;
}

std::vector<std::int64_t> free_indexes(const job_census& census, std::size_t count_max) {
  std::set<std::int64_t> busy;
  for (auto& pod : census.pods) {
    bool ends = census.terms.replaces_ended_only && pod->deleting() && !api::is_terminal(*pod);
    if (auto index = completion_index(*pod); index && (ends || api::is_active(*pod))) busy.insert(*index);
  }
  job_indexes taken(busy);
  taken.add(census.succeeded_indexes);
  if (census.failed_indexes) taken.add(*census.failed_indexes);
  return taken.missing(census.terms.completions.value_or(0), count_max);
}

index_failures failures_after(const job_census& census, const api::object* failed) {
  if (!failed) return {};
  auto out = index_failures_of(*failed);
  ++(judge_failure(census.terms.failure_policy, *failed).counts() ? out.counted : out.ignored);
  return out;
}

/// Each index waits for itself where each has its own limit.
void order_indexes(const job_census& census, std::size_t count, api::time_point now, job_scaling& out) {
  for (auto index : free_indexes(census, count)) {
    if (!census.terms.backoff_limit_per_index) {
      out.orders.push_back({index, std::nullopt});
      continue;
    }
    auto last = census.to_replace.find(index);
    auto* failed = last == census.to_replace.end() ? nullptr : last->second.get();
    auto failures = failures_after(census, failed);
    auto delay = failed ? job_backoff(failures.all(), end_of(*failed), now) : api::duration{};
    if (delay > api::duration{}) out.wait = std::min(out.wait.value_or(delay), delay);
    else out.orders.push_back({index, failures});
  }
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
  return std::max(last_end + queueing::backoff_delay(first_delay, longest_delay, failures - 1) - now, api::duration{});
}

api::duration job_backoff(const job_failures& known, api::time_point now) {
  if (known.ends.empty()) return {};
  auto last = std::ranges::max_element(known.ends, {}, [](auto& e) { return e.second; });
  return job_backoff(static_cast<std::int64_t>(known.ends.size()), last->second, now);
}

job_scaling scale_job(const job_census& census, const job_failures& failures, api::time_point now) {
  job_scaling out;
  auto have = static_cast<std::int64_t>(census.active.size());
  auto wanted = census.terms.suspended ? 0 : wanted_pods(census);
  out.surplus = surplus_pods(census, static_cast<std::size_t>(std::max<std::int64_t>(0, have - wanted)), now);
  const auto burst = copies_per_plan(census.job->spec(), job_burst_max);
  if (out.surplus.size() > burst) out.surplus.resize(burst);
  auto missing = wanted - have - (census.terms.replaces_ended_only ? census.terminating : 0);
  if (!out.surplus.empty() || missing <= 0) return out;
  auto delay = census.terms.backoff_limit_per_index ? api::duration{} : job_backoff(failures, now);
  if (delay > api::duration{}) {
    out.wait = delay;
    return out;
  }
  auto count = std::min(static_cast<std::size_t>(missing), burst);
  if (census.terms.indexed) order_indexes(census, count, now, out);
  else out.orders.resize(count);
  return out;
}

} // namespace troupe::policies::controllers
