#include "policies/controller_manager/job/job_status.hpp"
#include "policies/controller_manager/job/job_failure_policy.hpp"
#include "policies/controller_manager/job/job_scale.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

using api::int_at, api::string_at;

class job_recorder {
public:
  job_recorder(const job_census& census, const job_progress& progress, api::time_point now)
    : census_(census), progress_(progress), now_(now) {
    out_.status = json::object(census.job->status(), json::storage_ptr());
  }

  job_record run() {
    auto& status = out_.status;
    if (!status.contains("startTime") && !census_.terms.suspended) status["startTime"] = api::format_time(now_);
    count_untracked();
    note_ended();
    write_numbers();
    if (progress_.outcome) write_outcome(*progress_.outcome);
    else if (progress_.scaled) write_suspension();
    return std::move(out_);
  }

private:
  /// A noted pod without finalizer, or one that is gone, is counted now.
  void count_untracked() {
    std::set<std::string_view> tracked;
    for (auto& pod : census_.pods)
      if (is_tracked(*pod)) tracked.insert(pod->uid());
    auto count = [&](const std::set<std::string, std::less<>>& noted, std::string_view counter, json::array& left) {
      std::int64_t counted = 0;
      for (auto& uid : noted) {
        if (tracked.contains(uid)) left.emplace_back(uid);
        else ++counted;
      }
      if (counted > 0) out_.status[counter] = int_at(out_.status, {counter}) + counted;
    };
    count(census_.noted_succeeded, "succeeded", succeeded_);
    count(census_.noted_failed, "failed", failed_);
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
    if (census_.job->deleting() || progress_.outcome || string_at(pod.status(), {"phase"}) == "Succeeded") return true;
    if (!census_.has_failed(pod)) return false;
    auto index = completion_index(pod);
    auto awaited = index ? census_.to_replace.find(*index) : census_.to_replace.end();
    return awaited == census_.to_replace.end() || awaited->second->uid() != pod.uid();
  }

  void note(const api::object& pod) {
    if (census_.noted_failed.contains(pod.uid()) || census_.noted_succeeded.contains(pod.uid())) return;
    auto index = census_.index_of(pod);
    if (census_.terms.indexed && !index) return;
    if (string_at(pod.status(), {"phase"}) == "Succeeded") {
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
    auto& status = out_.status;
    status["active"] = progress_.active;
    status["ready"] = progress_.ready;
    status["terminating"] = progress_.terminating;
    all_counted_ = succeeded_.empty() && failed_.empty();
    json::object noted;
    if (!succeeded_.empty()) noted["succeeded"] = std::move(succeeded_);
    if (!failed_.empty()) noted["failed"] = std::move(failed_);
    status["uncountedTerminatedPods"] = std::move(noted);
    if (!census_.terms.indexed) return;
    status["succeeded"] = census_.succeeded_indexes.size();
    if (census_.succeeded_indexes.empty()) status.erase("completedIndexes");
    else status["completedIndexes"] = census_.succeeded_indexes.text();
    if (census_.failed_indexes) status["failedIndexes"] = census_.failed_indexes->text();
    else status.erase("failedIndexes");
  }

  void write_outcome(const job_outcome& outcome) {
    auto& status = out_.status;
    if (!condition(status, outcome.interim_condition()))
      set_job_condition(status, outcome.interim_condition(), true, outcome.reason, outcome.message, now_);
    bool over = all_counted_ && !full_ && out_.released.empty() && progress_.active + progress_.terminating == 0;
    if (!over) return;
    set_job_condition(status, outcome.final_condition(), true, outcome.reason, outcome.message, now_);
    if (!status.contains("startTime")) status["startTime"] = api::format_time(now_);
    if (!outcome.success) return tell(true, outcome.reason, outcome.message);
    status["completionTime"] = api::format_time(now_);
    if (census_.terms.completions && int_at(status, {"succeeded"}) > *census_.terms.completions)
      tell(true, "TooManySucceededPods", "Too many succeeded pods running after completion count reached");
    tell(false, "Completed", "Job completed");
  }

  void write_suspension() {
    auto& status = out_.status;
    if (census_.terms.suspended) {
      status.erase("startTime"); // It starts anew when it goes on.
      if (set_job_condition(status, "Suspended", true, "JobSuspended", "Job suspended", now_))
        tell(false, "Suspended", "Job suspended");
    } else if (set_job_condition(status, "Suspended", false, "JobResumed", "Job resumed", now_)) {
      // The deadline is for the time since then.
      status["startTime"] = api::format_time(now_);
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

bool set_job_condition(json::object& status, std::string_view type, bool holds, std::string_view reason,
                       std::string_view message, api::time_point now) {
  auto time = api::format_time(now);
  json::object fresh{{"type", type},   {"status", holds ? "True" : "False"}, {"lastProbeTime", time},
                     {"lastTransitionTime", time}, {"reason", reason},       {"message", message}};
  auto& value = status["conditions"];
  if (!value.is_array()) value.emplace_array();
  auto& all = value.get_array();
  auto found = std::ranges::find_if(all, [&](auto& c) { return string_at(c, {"type"}) == type; });
  if (found == all.end()) {
    if (holds) all.push_back(std::move(fresh));
    else if (all.empty()) status.erase("conditions");
    return holds;
  }
  for (auto member : {"status", "reason", "message"})
    if (string_at(*found, {member}) != string_at(fresh, {member})) {
      *found = std::move(fresh);
      return true;
    }
  return false;
}

job_record record_job(const job_census& census, const job_progress& progress, api::time_point now) {
  return job_recorder(census, progress, now).run();
}

} // namespace troupe::policies::controllers
