#include "policies/controller_manager/job/job_census.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/job/job_failure_policy.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

std::set<std::string, std::less<>> to_set(api::string_list uids) { return {uids.begin(), uids.end()}; }

bool has_succeeded(corev1::pod pod) noexcept { return pod.status().phase() == "Succeeded"; }

std::set<std::int64_t> indexes_of(const std::vector<api::object_ptr>& pods) {
  std::set<std::int64_t> out;
  for (auto& pod : pods)
    if (auto index = completion_index(*pod)) out.insert(*index);
  return out;
}

} // namespace

job_terms::job_terms(batchv1::job_spec spec)
    : indexed(spec.completion_mode() == "Indexed"), suspended(spec.suspend().value_or(false)),
      replaces_ended_only(spec.pod_failure_policy() || spec.pod_replacement_policy() == "Failed"),
      parallelism(spec.parallelism().value_or(1)), completions(spec.completions()),
      backoff_limit(spec.backoff_limit().value_or(6)),
      backoff_limit_per_index(indexed ? spec.backoff_limit_per_index() : std::nullopt),
      failed_indexes_max(spec.max_failed_indexes()), active_seconds_max(spec.active_deadline_seconds()),
      failure_policy(spec.pod_failure_policy()), success_policy(spec.success_policy()) {}

bool is_finished_job(batchv1::job job) noexcept {
  const auto conditions = job.status().conditions();
  return api::is_condition_true(conditions, "Complete") || api::is_condition_true(conditions, "Failed");
}

bool is_own_job(batchv1::job job) noexcept {
  constexpr std::string_view own = "kubernetes.io/job-controller";
  return job.spec().managed_by().value_or(own) == own;
}

job_census::job_census(api::object_ptr of, std::vector<api::object_ptr> its_pods)
    : job(std::move(of)), terms(job->spec()), pods(std::move(its_pods)),
      noted_succeeded(to_set(status().uncounted_terminated_pods().succeeded())),
      noted_failed(to_set(status().uncounted_terminated_pods().failed())) {
  for (auto& pod : pods) {
    if (api::is_active(*pod)) {
      active.push_back(pod);
      ready += api::is_pod_ready(*pod);
    } else if (pod->deleting() && !api::is_terminal(*pod)) {
      ++terminating;
    }
  }
  count_ended();
  if (!terms.indexed) return;
  std::ranges::stable_sort(pods, {}, [](auto& pod) { return completion_index(*pod).value_or(-1); });
  count_indexes();
  if (terms.backoff_limit_per_index) choose_to_replace();
}

bool job_census::has_failed(corev1::pod pod) const noexcept {
  if (pod.status().phase() == "Failed") return true;
  // What is deleted may disappear before it ever is Failed.
  return !terms.replaces_ended_only && pod.deleting() && !has_succeeded(pod);
}

std::optional<std::int64_t> job_census::index_of(const api::object& pod) const noexcept {
  auto index = completion_index(pod);
  return index && *index < terms.completions.value_or(0) ? index : std::nullopt;
}

void job_census::count_ended() {
  succeeded = status().succeeded() + static_cast<std::int64_t>(noted_succeeded.size());
  failed = status().failed() + static_cast<std::int64_t>(noted_failed.size());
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
  // An index can have several pods, but the API accepts only one result for it. The recorded result stays.
  if (terms.backoff_limit_per_index) {
    failed_indexes = job_indexes::parse(status().failed_indexes().value_or(""), completions);
    std::erase_if(newly_succeeded, [&](std::int64_t index) { return failed_indexes->contains(index); });
  }
  succeeded_indexes = noted_indexes = job_indexes::parse(status().completed_indexes(), completions);
  succeeded_indexes.add(job_indexes(newly_succeeded));
  succeeded = succeeded_indexes.size();
  if (!terms.backoff_limit_per_index) return;
  std::erase_if(newly_failed, [&](std::int64_t index) { return succeeded_indexes.contains(index); });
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
