#include "policies/controller_manager/job/job_status.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/batch_v1.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/job/job_pod.hpp"
#include "policies/controller_manager/job/job_scale.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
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

namespace {

/// Writes a condition as Job conditions are: with a time of probe, dated anew with each change, and not written at all
/// while it only would say False. True if something changed.
bool set_job_condition(json::object& status, std::string_view type, bool holds, std::string_view reason,
                       std::string_view message, api::time_point now) {
  const batchv1::job_status_editor editor(status);
  json::array all = editor.view().conditions().document();
  const std::string_view value = holds ? "True" : "False";
  auto found = std::ranges::find(all, type, [](batchv1::job_condition each) { return each.type(); });
  if (found == all.end()) {
    if (!holds) return false;
    found = all.insert(all.end(), nullptr);
  } else if (const batchv1::job_condition old = *found;
             old.status() == value && old.reason() == reason && old.message() == message) {
    return false;
  }
  batchv1::job_condition_editor(found->emplace_object())
      .set_type(type)
      .set_status(value)
      .set_last_probe_time(now)
      .set_last_transition_time(now)
      .set_reason(reason)
      .set_message(message);
  editor.set_conditions(all);
  return true;
}

class job_recorder {
public:
  job_recorder(const job_census& census, const job_progress& progress, api::time_point now)
    : census_(census), progress_(progress), now_(now) {
    out_.status = json::object(census.job->status(), json::storage_ptr());
  }

  job_record run() {
    if (!status().view().start_time() && !census_.terms.suspended) status().set_start_time(now_);
    count_untracked();
    note_ended();
    write_numbers();
    if (progress_.outcome) write_outcome(*progress_.outcome);
    else if (progress_.scaled) write_suspension();
    return std::move(out_);
  }

private:
  batchv1::job_status_editor status() { return batchv1::job_status_editor(out_.status); }

  /// A noted pod without finalizer, or one that is gone, is counted now.
  void count_untracked() {
    std::set<std::string_view> tracked;
    for (auto& pod : census_.pods)
      if (is_tracked(*pod)) tracked.insert(pod->uid());
    auto count = [&](const std::set<std::string, std::less<>>& noted, json::array& left) {
      std::int64_t counted = 0;
      for (auto& uid : noted) {
        if (tracked.contains(uid))
          left.emplace_back(uid);
        else
          ++counted;
      }
      return counted;
    };
    if (const auto added = count(census_.noted_succeeded, succeeded_))
      status().set_succeeded(census_.status().succeeded() + added);
    if (const auto added = count(census_.noted_failed, failed_)) status().set_failed(census_.status().failed() + added);
  }

  void note_ended() {
    for (auto& pod : census_.pods) {
      if (!is_tracked(*pod) || !may_go(*pod)) continue;
      out_.released.push_back(pod);
      note(*pod);
      // The status stays small, and a big Job does not hold up the others.
      if (new_indexes_ + succeeded_.size() + failed_.size() < job_burst_max) continue;
      full_ = true;
      return;
    }
  }

  bool may_go(const api::object& pod) const {
    if (census_.job->deleting() || progress_.outcome || corev1::pod(pod).status().phase() == "Succeeded") return true;
    if (!census_.has_failed(pod)) return false;
    auto index = completion_index(pod);
    auto awaited = index ? census_.to_replace.find(*index) : census_.to_replace.end();
    return awaited == census_.to_replace.end() || awaited->second->uid() != pod.uid();
  }

  void note(const api::object& pod) {
    if (census_.noted_failed.contains(pod.uid()) || census_.noted_succeeded.contains(pod.uid())) return;
    auto index = census_.index_of(pod);
    if (census_.terms.indexed && !index) return;
    if (corev1::pod(pod).status().phase() == "Succeeded") {
      if (!census_.terms.indexed) succeeded_.emplace_back(pod.uid());
      else new_indexes_ += !census_.noted_indexes.contains(*index);
      return;
    }
    // When a Job fails, pods that it stops have failed, whatever becomes of them.
    bool stopped_by_failure = progress_.outcome && !progress_.outcome->success;
    if ((census_.has_failed(pod) || stopped_by_failure) && judge_failure(census_.terms.failure_policy, pod).counts())
      failed_.emplace_back(pod.uid());
  }

  void write_numbers() {
    status().set_active(progress_.active).set_ready(progress_.ready).set_terminating(progress_.terminating);
    all_counted_ = succeeded_.empty() && failed_.empty();
    const auto noted = status().set_uncounted_terminated_pods({}).uncounted_terminated_pods();
    if (!succeeded_.empty()) noted.set_succeeded(succeeded_);
    if (!failed_.empty()) noted.set_failed(failed_);
    if (!census_.terms.indexed) return;
    auto& completed = census_.succeeded_indexes;
    status().set_succeeded(completed.size());
    completed.empty() ? status().clear_completed_indexes() : status().set_completed_indexes(completed.text());
    census_.failed_indexes ? status().set_failed_indexes(census_.failed_indexes->text())
                           : status().clear_failed_indexes();
  }

  void write_outcome(const job_outcome& outcome) {
    if (!condition(out_.status, outcome.interim_condition()))
      set_job_condition(out_.status, outcome.interim_condition(), true, outcome.reason, outcome.message, now_);
    bool over = all_counted_ && !full_ && out_.released.empty() && progress_.active + progress_.terminating == 0;
    if (!over) return;
    set_job_condition(out_.status, outcome.final_condition(), true, outcome.reason, outcome.message, now_);
    if (!status().view().start_time()) status().set_start_time(now_);
    if (!outcome.success) return tell(true, outcome.reason, outcome.message);
    // The start time may come from a host whose clock is ahead.
    status().set_completion_time(std::max<api::time_point>(now_, status().view().start_time().value_or(now_)));
    if (census_.terms.completions && status().view().succeeded() > *census_.terms.completions)
      tell(true, "TooManySucceededPods", "Too many succeeded pods running after completion count reached");
    tell(false, "Completed", "Job completed");
  }

  void write_suspension() {
    if (census_.terms.suspended) {
      status().clear_start_time();
      if (set_job_condition(out_.status, "Suspended", true, "JobSuspended", "Job suspended", now_))
        tell(false, "Suspended", "Job suspended");
    } else if (set_job_condition(out_.status, "Suspended", false, "JobResumed", "Job resumed", now_)) {
      // The deadline is for the time since then.
      status().set_start_time(now_);
      tell(false, "Resumed", "Job resumed");
    }
  }

  void tell(bool warning, std::string reason, std::string message) {
    out_.events.push_back({census_.job, warning, std::move(reason), std::move(message)});
  }

  const job_census& census_;
  const job_progress& progress_;
  api::time_point now_;
  json::array succeeded_, failed_; ///< uids to note
  std::size_t new_indexes_ = 0;
  bool full_ = false;              ///< more pods have ended than one status notes
  bool all_counted_ = false;
  job_record out_;
};

} // namespace

job_record record_job(const job_census& census, const job_progress& progress, api::time_point now) {
  return job_recorder(census, progress, now).run();
}

} // namespace troupe::policies::controllers
