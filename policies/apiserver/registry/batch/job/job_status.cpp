#include "policies/api/list_index.hpp"
#include "policies/api/time.hpp"
#include "policies/apiserver/registry/batch/job/job.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::validation {

namespace {

bool is_true(const json::object& body, std::string_view type) {
  for (const auto& condition : objects_in(api::array_at(body, {"status", "conditions"})))
    if (api::string_at(condition, {"type"}) == type && api::string_at(condition, {"status"}) == "True") return true;
  return false;
}

void complain(report& out, std::string_view text) { out.invalid_shown(status_at / "conditions", "", text); }

void check_outcome(report& out, const json::object& body, const json::object& status) {
  bool complete = is_true(body, "Complete"), failed = is_true(body, "Failed"),
       met = is_true(body, "SuccessCriteriaMet"), failing = is_true(body, "FailureTarget");
  if (complete && failed) complain(out, "cannot set Complete=True and Failed=true conditions");
  if (complete && failing) complain(out, "cannot set Complete=True and FailureTarget=true conditions");
  if (met && failed) complain(out, "cannot set SuccessCriteriaMet=True and Failed=true conditions");
  if (met && failing) complain(out, "cannot set SuccessCriteriaMet=True and FailureTarget=true conditions");
  if (complete && absent(status, "completionTime"))
    out.required(status_at / "completionTime", "completionTime is required for Complete jobs");
  if (!complete && !absent(status, "completionTime"))
    out.invalid(status_at / "completionTime", status.if_contains("completionTime"),
                "cannot set completionTime when there is no Complete=True condition");
  if (failed && !failing) complain(out, "cannot set Failed=True condition without the FailureTarget=true condition");
  if (complete && !met)
    complain(out, "cannot set Complete=True condition without the SuccessCriteriaMet=true condition");
  if (!complete && !failed) return;
  if (auto active = api::int_at(status, {"active"}); active > 0)
    out.invalid(status_at / "active", active, "active>0 is invalid for finished job");
  if (auto ending = api::int_at(status, {"terminating"}); ending > 0)
    out.invalid(status_at / "terminating", ending, "terminating>0 is invalid for finished job");
  if (absent(status, "startTime")) out.required(status_at / "startTime", "startTime is required for finished job");
  for (auto list : {"succeeded", "failed"})
    if (auto* pods = api::array_at(status, {"uncountedTerminatedPods", list}); pods && !pods->empty()) {
      out.invalid_shown(status_at / "uncountedTerminatedPods",
                        json::serialize(*status.if_contains("uncountedTerminatedPods")),
                        "must be empty for finished job");
      break;
    }
}

void check_tracked_pods(report& out, const json::object& body, const json::object& old) {
  const auto& status = object_or_empty(body, {"status"});
  const auto is_new = [&](std::string_view name) {
    return !absent(status, name) && !same_at(body, old, {"status", name});
  };
  if (is_new("completedIndexes") && api::string_at(body, {"spec", "completionMode"}) != "Indexed")
    out.invalid(status_at / "completedIndexes", status.if_contains("completedIndexes"),
                "cannot set non-empty completedIndexes when non-indexed completion mode");
  if (is_new("failedIndexes") && absent(spec_of(body), "backoffLimitPerIndex"))
    out.invalid(status_at / "failedIndexes", status.if_contains("failedIndexes"),
                "cannot set non-null failedIndexes when backoffLimitPerIndex is null");
  for (const std::string_view name : {"completedIndexes", "failedIndexes"})
    if (is_new(name) && !absent(spec_of(body), "completions") &&
        !count_indexes(api::string_at(status, {name}), api::int_at(body, {"spec", "completions"})))
      out.invalid(status_at / name, status.if_contains(name),
                  fmt::format("error parsing {}: must be increasing indexes or ranges below spec.completions", name));
  if (!is_new("uncountedTerminatedPods")) return;
  constexpr field_path uncounted_at("status.uncountedTerminatedPods");
  // Earlier releases accepted a UID in both lists, and the controller keeps it there until the pod is counted.
  const auto old_succeeded = api::string_set(api::array_at(old, {"status", "uncountedTerminatedPods", "succeeded"}));
  const auto old_failed = api::string_set(api::array_at(old, {"status", "uncountedTerminatedPods", "failed"}));
  std::unordered_set<std::string_view> seen;
  for (const auto* list : {"succeeded", "failed"})
    for (const auto& [at, uid] : strings_in(uncounted_at, object_or_empty(status, {"uncountedTerminatedPods"}), list))
      if (uid.empty())
        out.invalid(at, uid, "must not be empty");
      else if (!seen.insert(uid).second && !(old_succeeded.contains(uid) && old_failed.contains(uid)))
        out.duplicate(at, uid);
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
  const auto completed_text = api::string_at(job, {"status", "completedIndexes"});
  const auto failed_text = api::string_at(job, {"status", "failedIndexes"});
  if (completed_text.empty() || failed_text.empty()) return false;
  const auto completed = text::split(completed_text, ','), failed = text::split(failed_text, ',');
  for (std::size_t i = 0, j = 0; i < completed.size() && j < failed.size();) {
    const auto a = job_index_bounds(completed[i]), b = job_index_bounds(failed[j]);
    if (a.first <= b.second && b.first <= a.second) return true;
    ++(a.second < b.second ? i : j);
  }
  return false;
}

bool job_completes_before_start(const json::object& job) {
  const auto start = api::parse_time(api::string_at(job, {"status", "startTime"}));
  const auto end = api::parse_time(api::string_at(job, {"status", "completionTime"}));
  return start && end && *end < *start;
}

} // namespace

void check_job_status(report& out, const json::object& body, const json::object& old) {
  auto* status = api::object_at(body, {"status"});
  if (!status) return;
  for (auto name : {"active", "succeeded", "failed", "ready", "terminating"})
    check_not_negative(out, status_at, *status, name);
  if (auto ready = api::int_at(*status, {"ready"}); ready > api::int_at(*status, {"active"}))
    out.invalid(status_at / "ready", ready, "cannot set more ready pods than active");
  check_outcome(out, body, *status);
  check_tracked_pods(out, body, old);
  // Earlier releases stored such Jobs, and their status must stay writable.
  if (job_indexes_overlap(body) && !job_indexes_overlap(old))
    out.invalid(status_at / "failedIndexes", status->if_contains("failedIndexes"),
                "must not have an index that is also in completedIndexes");
  if (job_completes_before_start(body) && !job_completes_before_start(old))
    out.invalid(status_at / "completionTime", status->if_contains("completionTime"), "must not be before startTime");
  for (auto type : {"Failed", "Complete", "FailureTarget"})
    if (is_true(old, type) && !is_true(body, type))
      complain(out, fmt::format("cannot disable the terminal {}=True condition", type));
  if (is_true(old, "SuccessCriteriaMet") && !is_true(body, "SuccessCriteriaMet"))
    complain(out, "cannot disable the SuccessCriteriaMet=True condition");
  bool indexed_resize = api::string_at(body, {"spec", "completionMode"}) == "Indexed" &&
                        api::int_at(body, {"spec", "completions"}) == api::int_at(body, {"spec", "parallelism"});
  for (const std::string_view name : {"failed", "succeeded"})
    if (auto count = api::int_at(*status, {name});
        (name == "failed" || !indexed_resize) && count < api::int_at(old, {"status", name}))
      out.invalid(status_at / name, count, fmt::format("cannot decrease the {} counter", name));
  auto *began = api::find(old, {"status", "startTime"}), *begins = status->if_contains("startTime");
  // Servers before 1.36 kept the time while a job was suspended.
  const bool runs = !api::bool_at(body, {"spec", "suspend"}) && !is_true(old, "Suspended");
  if (began && runs && !same_value(began, begins))
    out.invalid(status_at / "startTime", begins, "field is immutable for unsuspended job once set");
  auto* ended = api::find(old, {"status", "completionTime"});
  auto* now = status->if_contains("completionTime");
  if (ended && !same_value(ended, now)) out.invalid(status_at / "completionTime", now, immutable);
}

} // namespace troupe::policies::validation
