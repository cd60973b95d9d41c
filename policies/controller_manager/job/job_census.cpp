#include "policies/controller_manager/job/job_census.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/job/job_failure_policy.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

using api::int_at, api::object_at, api::string_at;

std::optional<std::int64_t> limit_in(const api::object& job, std::string_view name) {
  auto* value = job.spec().if_contains(name);
  if (!value || !value->is_number()) return std::nullopt;
  return int_at(job.spec(), {name});
}

std::set<std::string, std::less<>> noted_pods(const api::object& job, std::string_view how) {
  std::set<std::string, std::less<>> out;
  if (auto* uids = api::array_at(job.status(), {"uncountedTerminatedPods", how}))
    for (auto& uid : *uids)
      if (uid.is_string()) out.emplace(std::string_view(uid.get_string()));
  return out;
}

bool has_succeeded(const api::object& pod) noexcept { return string_at(pod.status(), {"phase"}) == "Succeeded"; }

std::set<std::int64_t> indexes_of(const std::vector<api::object_ptr>& pods) {
  std::set<std::int64_t> out;
  for (auto& pod : pods)
    if (auto index = completion_index(*pod)) out.insert(*index);
  return out;
}

} // namespace

job_terms::job_terms(const api::object& job)
  : indexed(string_at(job.spec(), {"completionMode"}) == "Indexed"), suspended(api::bool_at(job.spec(), {"suspend"})),
    parallelism(int_at(job.spec(), {"parallelism"}, 1)), completions(limit_in(job, "completions")),
    backoff_limit(int_at(job.spec(), {"backoffLimit"}, 6)),
    backoff_limit_per_index(indexed ? limit_in(job, "backoffLimitPerIndex") : std::nullopt),
    failed_indexes_max(limit_in(job, "maxFailedIndexes")),
    active_seconds_max(limit_in(job, "activeDeadlineSeconds")),
    failure_policy(object_at(job.spec(), {"podFailurePolicy"})),
    success_policy(object_at(job.spec(), {"successPolicy"})) {
  replaces_ended_only = failure_policy || string_at(job.spec(), {"podReplacementPolicy"}) == "Failed";
}

bool is_finished_job(const api::object& job) noexcept {
  for (auto type : {"Complete", "Failed"})
    if (auto* c = condition(job.status(), type); c && string_at(*c, {"status"}) == "True") return true;
  return false;
}

bool is_own_job(const api::object& job) noexcept {
  constexpr std::string_view own = "kubernetes.io/job-controller";
  return string_at(job.spec(), {"managedBy"}, own) == own;
}

job_census::job_census(api::object_ptr of, std::vector<api::object_ptr> its_pods)
  : job(std::move(of)), terms(*job), pods(std::move(its_pods)), noted_succeeded(noted_pods(*job, "succeeded")),
    noted_failed(noted_pods(*job, "failed")) {
  for (auto& pod : pods) {
    if (is_active(*pod)) {
      active.push_back(pod);
      ready += is_ready(*pod);
    } else if (pod->deleting() && !is_finished(*pod)) {
      ++terminating;
    }
  }
  count_ended();
  if (!terms.indexed) return;
  std::ranges::stable_sort(pods, {}, [](auto& pod) { return completion_index(*pod).value_or(-1); });
  count_indexes();
  if (terms.backoff_limit_per_index) choose_to_replace();
}

bool job_census::has_failed(const api::object& pod) const noexcept {
  if (string_at(pod.status(), {"phase"}) == "Failed") return true;
  // What is deleted may disappear before it ever is Failed.
  return !terms.replaces_ended_only && pod.deleting() && !has_succeeded(pod);
}

std::optional<std::int64_t> job_census::index_of(const api::object& pod) const noexcept {
  auto index = completion_index(pod);
  return index && *index < terms.completions.value_or(0) ? index : std::nullopt;
}

void job_census::count_ended() {
  succeeded = int_at(job->status(), {"succeeded"}) + static_cast<std::int64_t>(noted_succeeded.size());
  failed = int_at(job->status(), {"failed"}) + static_cast<std::int64_t>(noted_failed.size());
  for (auto& pod : pods) {
    if (!is_tracked(*pod) || (terms.indexed && !index_of(*pod))) continue;
    if (noted_succeeded.contains(pod->uid()) || noted_failed.contains(pod->uid())) continue;
    if (has_succeeded(*pod)) ++succeeded;
    else if (has_failed(*pod)) failed += judge_failure(terms.failure_policy, *pod).counts();
  }
}

bool job_census::fails_index(const api::object& pod) const {
  if (!has_failed(pod)) return false;
  auto verdict = judge_failure(terms.failure_policy, pod);
  if (verdict.what == failure_verdict::action::fail_index) return true;
  return verdict.counts() && index_failures_of(pod).counted >= *terms.backoff_limit_per_index;
}

void job_census::count_indexes() {
  auto completions = terms.completions.value_or(0);
  std::set<std::int64_t> newly_succeeded, newly_failed;
  for (auto& pod : pods) {
    auto index = index_of(*pod);
    if (!index || !is_tracked(*pod)) continue;
    if (has_succeeded(*pod)) newly_succeeded.insert(*index);
    else if (terms.backoff_limit_per_index && fails_index(*pod)) newly_failed.insert(*index);
  }
  succeeded_indexes = noted_indexes = job_indexes::parse(string_at(job->status(), {"completedIndexes"}), completions);
  succeeded_indexes.add(job_indexes(newly_succeeded));
  succeeded = succeeded_indexes.size();
  if (!terms.backoff_limit_per_index) return;
  failed_indexes = job_indexes::parse(string_at(job->status(), {"failedIndexes"}), completions);
  failed_indexes->add(job_indexes(newly_failed));
}

void job_census::choose_to_replace() {
  auto busy = indexes_of(active);
  for (auto& pod : pods) {
    auto index = index_of(*pod);
    if (!index || !is_tracked(*pod) || !has_failed(*pod)) continue;
    if (busy.contains(*index) || succeeded_indexes.contains(*index) || failed_indexes->contains(*index)) continue;
    auto& chosen = to_replace[*index];
    // The last one knows of all failures before it.
    bool knows_more = !chosen || index_failures_of(*chosen).all() <= index_failures_of(*pod).all();
    if (!chosen || (knows_more && end_of(*chosen) <= end_of(*pod))) chosen = pod;
  }
}

} // namespace troupe::policies::controllers
