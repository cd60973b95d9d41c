#include "policies/controller_manager/job/job_outcome.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/job/job_failure_policy.hpp"
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

std::optional<job_outcome> told_outcome(batchv1::job_status status) {
  for (bool success : {true, false}) {
    const auto condition = api::find_condition(status.conditions(), success ? "SuccessCriteriaMet" : "FailureTarget");
    if (condition.status() == "True")
      return job_outcome{success, std::string(condition.reason()), std::string(condition.message())};
  }
  return std::nullopt;
}

std::optional<job_outcome> outcome_by_policy(const job_census& census) {
  if (!census.terms.failure_policy) return std::nullopt;
  for (auto& pod : census.pods) {
    if (!census.has_failed(*pod)) continue;
    auto verdict = judge_failure(census.terms.failure_policy, *pod);
    if (verdict.what == failure_verdict::action::fail_job)
      return job_outcome{false, "PodFailurePolicy", std::move(verdict.message)};
  }
  return std::nullopt;
}

/// Where containers start again in their pod, their restarts use up the limit.
bool restarts_too_often(const job_census& census) {
  if (batchv1::job(*census.job).spec().template_().spec().restart_policy() != "OnFailure") return false;
  std::int64_t restarts = 0;
  for (auto& pod : census.pods) {
    const auto status = corev1::pod(*pod).status();
    if (status.phase() != "Running" && status.phase() != "Pending") continue;
    for (const auto containers : {status.init_container_statuses(), status.container_statuses()})
      for (const auto container : containers)
        restarts += container.restart_count();
  }
  return restarts > 0 && restarts >= census.terms.backoff_limit;
}

std::optional<job_outcome> outcome_by_limits(const job_census& census, api::time_point now) {
  if (census.failed > census.terms.backoff_limit || restarts_too_often(census))
    return job_outcome{false, "BackoffLimitExceeded", "Job has reached the specified backoff limit"};
  // A Job that was suspended until now starts anew.
  if (api::is_condition_true(census.status().conditions(), "Suspended")) return std::nullopt;
  auto start = census.status().start_time();
  if (auto deadline = start ? job_deadline(census, *start) : std::nullopt; deadline && *deadline <= now)
    return job_outcome{false, "DeadlineExceeded", "Job was active longer than specified deadline"};
  return std::nullopt;
}

std::optional<job_outcome> outcome_by_failed_indexes(const job_census& census) {
  if (!census.failed_indexes || census.failed_indexes->empty()) return std::nullopt;
  auto failed = census.failed_indexes->size();
  if (census.terms.failed_indexes_max && failed > *census.terms.failed_indexes_max)
    return job_outcome{false, "MaxFailedIndexesExceeded",
                       "Job has exceeded the specified maximal number of failed indexes"};
  if (failed + census.succeeded_indexes.size() >= census.terms.completions.value_or(0))
    return job_outcome{false, "FailedIndexes", "Job has failed indexes"};
  return std::nullopt;
}

bool meets(batchv1::success_policy_rule rule, const job_census& census) {
  const auto indexes = rule.succeeded_indexes();
  const auto count = rule.succeeded_count();
  if (!indexes) return count && census.succeeded_indexes.size() >= *count;
  auto wanted = job_indexes::parse(*indexes, census.terms.completions.value_or(0));
  auto there = wanted.common_with(census.succeeded_indexes);
  return !wanted.empty() && (there == wanted.size() || (count && there >= *count));
}

std::optional<job_outcome> outcome_by_success_policy(const job_census& census) {
  if (!census.terms.indexed || census.succeeded_indexes.empty()) return std::nullopt;
  const auto rules = census.terms.success_policy.rules();
  for (std::size_t i = 0; i < rules.size(); ++i)
    if (meets(rules[i], census)) return job_outcome{true, "SuccessPolicy", fmt::format("Matched rules at index {}", i)};
  return std::nullopt;
}

} // namespace

std::optional<api::time_point> job_deadline(const job_census& census, api::time_point start) {
  if (!census.terms.active_seconds_max || census.terms.suspended) return std::nullopt;
  return start + std::chrono::seconds(*census.terms.active_seconds_max);
}

std::optional<job_outcome> job_outcome_of(const job_census& census, api::time_point now) {
  if (auto told = told_outcome(census.job->status())) return told;
  if (auto by_policy = outcome_by_policy(census)) return by_policy;
  if (auto by_limits = outcome_by_limits(census, now)) return by_limits;
  if (auto by_indexes = outcome_by_failed_indexes(census)) return by_indexes;
  return outcome_by_success_policy(census);
}

} // namespace troupe::policies::controllers
