#include "policies/api/list_index.hpp"
#include "policies/api/time.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/apiserver/registry/batch/job/job.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::validation {

namespace {

bool is_true(const json::object& body, std::string_view type) {
  for (const auto& condition : batchv1::job_field(body).status().conditions())
    if (*condition.type() == type && condition.status() == "True") return true;
  return false;
}

void complain(report& out, std::string_view text) { out.invalid_shown(status_at / "conditions", "", text); }

void check_outcome(report& out, const json::object& body, const batchv1::job_status_field& status) {
  bool complete = is_true(body, "Complete"), failed = is_true(body, "Failed"),
       met = is_true(body, "SuccessCriteriaMet"), failing = is_true(body, "FailureTarget");
  if (complete && failed) complain(out, "cannot set Complete=True and Failed=true conditions");
  if (complete && failing) complain(out, "cannot set Complete=True and FailureTarget=true conditions");
  if (met && failed) complain(out, "cannot set SuccessCriteriaMet=True and Failed=true conditions");
  if (met && failing) complain(out, "cannot set SuccessCriteriaMet=True and FailureTarget=true conditions");
  if (complete && !status.completion_time().is_set())
    out.required(status.completion_time(), "completionTime is required for Complete jobs");
  if (!complete && status.completion_time().is_set())
    out.invalid(status.completion_time(), status.completion_time().raw(),
                "cannot set completionTime when there is no Complete=True condition");
  if (failed && !failing) complain(out, "cannot set Failed=True condition without the FailureTarget=true condition");
  if (complete && !met)
    complain(out, "cannot set Complete=True condition without the SuccessCriteriaMet=true condition");
  if (!complete && !failed) return;
  if (*status.active() > 0) out.invalid(status.active(), "active>0 is invalid for finished job");
  if (*status.terminating() > 0) out.invalid(status.terminating(), "terminating>0 is invalid for finished job");
  if (!status.start_time().is_set()) out.required(status.start_time(), "startTime is required for finished job");
  if (const auto pods = status.uncounted_terminated_pods(); !pods.succeeded().empty() || !pods.failed().empty())
    out.invalid_shown(pods, json::serialize(pods.document()), "must be empty for finished job");
}

void check_tracked_pods(report& out, const batchv1::job_spec_field& spec, const batchv1::job_status_field& status,
                        const batchv1::job_status_field& before) {
  const auto completed = status.completed_indexes(), failed = status.failed_indexes();
  const auto is_new = [](const any_field& field, const any_field& stored) {
    return field.is_set() && !same_value(field.raw(), stored.raw());
  };
  if (is_new(completed, before.completed_indexes()) && spec.completion_mode() != "Indexed")
    out.invalid(completed, completed.raw(), "cannot set non-empty completedIndexes when non-indexed completion mode");
  if (is_new(failed, before.failed_indexes()) && !spec.backoff_limit_per_index().is_set())
    out.invalid(failed, failed.raw(), "cannot set non-null failedIndexes when backoffLimitPerIndex is null");
  const auto check_indexes = [&](const string_field& field, const string_field& stored, std::string_view name) {
    if (is_new(field, stored) && spec.completions().is_set() && !count_indexes(*field, *spec.completions()))
      out.invalid(field, field.raw(),
                  fmt::format("error parsing {}: must be increasing indexes or ranges below spec.completions", name));
  };
  check_indexes(completed, before.completed_indexes(), "completedIndexes");
  check_indexes(failed, before.failed_indexes(), "failedIndexes");
  if (!is_new(status.uncounted_terminated_pods(), before.uncounted_terminated_pods())) return;
  // Earlier releases accepted a UID in both lists, and the controller keeps it there until the pod is counted.
  const auto old_succeeded = api::string_set(before.uncounted_terminated_pods().succeeded().if_array());
  const auto old_failed = api::string_set(before.uncounted_terminated_pods().failed().if_array());
  std::unordered_set<std::string_view> seen;
  for (const auto& list : {status.uncounted_terminated_pods().succeeded(), status.uncounted_terminated_pods().failed()})
    for (const auto& uid : list)
      if (uid.empty())
        out.invalid(uid, "must not be empty");
      else if (!seen.insert(*uid).second && !(old_succeeded.contains(*uid) && old_failed.contains(*uid)))
        out.duplicate(uid);
}

/// Returns the first and the last index of "2-4" or "7".
std::pair<std::int64_t, std::int64_t> job_index_bounds(std::string_view range) {
  const auto dash = range.find('-');
  const auto first = text::parse_integer<std::int64_t>(range.substr(0, dash)).value_or(0);
  if (dash == std::string_view::npos) return {first, first};
  return {first, text::parse_integer<std::int64_t>(range.substr(dash + 1)).value_or(first)};
}

/// Expects increasing lists. `check_tracked_pods` rejects all others.
bool job_indexes_overlap(const json::object& job) {
  const auto completed_text = batchv1::job_field(job).status().completed_indexes();
  const auto failed_text = batchv1::job_field(job).status().failed_indexes();
  if (completed_text.empty() || failed_text.empty()) return false;
  const auto completed = text::split(*completed_text, ','), failed = text::split(*failed_text, ',');
  for (std::size_t i = 0, j = 0; i < completed.size() && j < failed.size();) {
    const auto a = job_index_bounds(completed[i]), b = job_index_bounds(failed[j]);
    if (a.first <= b.second && b.first <= a.second) return true;
    ++(a.second < b.second ? i : j);
  }
  return false;
}

bool job_completes_before_start(const json::object& job) {
  const auto start = batchv1::job(job).status().start_time(), end = batchv1::job(job).status().completion_time();
  return start && end && *end < *start;
}

} // namespace

void check_job_status(report& out, const json::object& body, const json::object& old) {
  const auto spec = batchv1::job_field(body).spec();
  const auto status = batchv1::job_field(body).status(), before = batchv1::job_field(old).status();
  if (!status) return;
  for (const auto& field : {status.active(), status.succeeded(), status.failed(), status.ready(), status.terminating()})
    check_not_negative(out, field);
  if (*status.ready() > *status.active()) out.invalid(status.ready(), "cannot set more ready pods than active");
  check_outcome(out, body, status);
  check_tracked_pods(out, spec, status, before);
  // Earlier releases stored such Jobs, and their status must stay writable.
  if (job_indexes_overlap(body) && !job_indexes_overlap(old))
    out.invalid(status.failed_indexes(), status.failed_indexes().raw(),
                "must not have an index that is also in completedIndexes");
  if (job_completes_before_start(body) && !job_completes_before_start(old))
    out.invalid(status.completion_time(), status.completion_time().raw(), "must not be before startTime");
  for (auto type : {"Failed", "Complete", "FailureTarget"})
    if (is_true(old, type) && !is_true(body, type))
      complain(out, fmt::format("cannot disable the terminal {}=True condition", type));
  if (is_true(old, "SuccessCriteriaMet") && !is_true(body, "SuccessCriteriaMet"))
    complain(out, "cannot disable the SuccessCriteriaMet=True condition");
  bool indexed_resize = spec.completion_mode() == "Indexed" && *spec.completions() == *spec.parallelism();
  if (*status.failed() < *before.failed()) out.invalid(status.failed(), "cannot decrease the failed counter");
  if (!indexed_resize && *status.succeeded() < *before.succeeded())
    out.invalid(status.succeeded(), "cannot decrease the succeeded counter");
  const auto began = before.start_time(), begins = status.start_time();
  // Servers before 1.36 kept the time while a job was suspended.
  const bool runs = !*spec.suspend() && !is_true(old, "Suspended");
  if (began.raw() && runs && !same_value(began.raw(), begins.raw()))
    out.invalid(begins, begins.raw(), "field is immutable for unsuspended job once set");
  const auto ended = before.completion_time();
  const auto now = status.completion_time();
  if (ended.raw() && !same_value(ended.raw(), now.raw())) out.invalid(now, now.raw(), immutable);
}

} // namespace troupe::policies::validation
