#include "policies/controller_manager/cron_job/cron_job_history.hpp"
#include "policies/controller_manager/cron_job/cron_job.hpp"
#include "policies/controller_manager/job/job_census.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

using api::string_at;

bool has_completed(const api::object& job) noexcept {
  auto* c = condition(job.status(), "Complete");
  return c && string_at(*c, {"status"}) == "True";
}

/// Empty if somebody made the Job by hand, as `kubectl create job --from` does.
std::optional<std::chrono::sys_seconds> scheduled_start(const api::object& cron_job, const api::object& job) {
  auto time = api::parse_time(string_at(job.annotations(), {scheduled_time_key}));
  if (!time) return std::nullopt;
  auto start = std::chrono::floor<std::chrono::seconds>(*time);
  return job.name() == scheduled_job_name(cron_job, start) ? std::optional(start) : std::nullopt;
}

/// Writes a time unless the member has a later one.
void advance_time(json::object& status, std::string_view member, std::optional<api::time_point> time) {
  if (!time) return;
  auto known = api::parse_time(string_at(status, {member}));
  if (!known || *known < *time) status[member] = api::format_time(*time);
}

json::object job_reference(const api::object& job) {
  return {{"kind", "Job"},       {"namespace", job.ns()},      {"name", job.name()},
          {"uid", job.uid()},    {"apiVersion", "batch/v1"},   {"resourceVersion", std::to_string(job.revision())}};
}

class history_reader {
public:
  history_reader(const api::object_ptr& cron_job, const std::vector<api::object_ptr>& jobs)
    : cron_job_(cron_job), jobs_(jobs) {
    out_.status = json::object(cron_job->status(), json::storage_ptr());
  }

  cron_job_history run() {
    follow_listed();
    for (auto& job : jobs_) follow(*job, job);
    if (active_.empty()) out_.status.erase("active");
    else out_.status["active"] = std::move(active_);
    keep_latest(true, "successfulJobsHistoryLimit");
    keep_latest(false, "failedJobsHistoryLimit");
    return std::move(out_);
  }

private:
  void follow_listed() {
    auto* listed = api::array_at(cron_job_->status(), {"active"});
    if (!listed) return;
    for (auto& reference : *listed) {
      auto uid = string_at(reference, {"uid"}), name = string_at(reference, {"name"});
      auto job = std::ranges::find_if(jobs_, [&](auto& j) { return j->uid() == uid; });
      if (job == jobs_.end()) {
        tell(false, "MissingJob", fmt::format("Active job went missing: {}", name));
      } else if (is_finished_job(**job)) {
        auto how = has_completed(**job) ? "Complete" : "Failed";
        tell(false, "SawCompletedJob", fmt::format("Saw completed job: {}, status: {}", name, how));
      } else {
        active_.push_back(reference);
        out_.active.push_back(*job);
      }
    }
  }

  void follow(const api::object& job, const api::object_ptr& handle) {
    auto start = scheduled_start(*cron_job_, job);
    advance_time(out_.status, "lastScheduleTime", start);
    if (has_completed(job))
      advance_time(out_.status, "lastSuccessfulTime", api::parse_time(string_at(job.status(), {"completionTime"})));
    if (is_finished_job(job) || std::ranges::find(out_.active, handle) != out_.active.end()) return;
    if (start) {
      active_.push_back(job_reference(job));
      out_.active.push_back(handle);
    } else {
      tell(true, "UnexpectedJob",
           fmt::format("Saw a job that the controller did not create or forgot: {}", job.name()));
    }
  }

  void keep_latest(bool completed, std::string_view limit) {
    auto* most = cron_job_->spec().if_contains(limit);
    if (!most || !most->is_number()) return;
    std::vector<api::object_ptr> finished;
    for (auto& job : jobs_)
      if (is_finished_job(*job) && has_completed(*job) == completed && !job->deleting()) finished.push_back(job);
    std::ranges::sort(finished, {}, [](auto& job) {
      return std::pair(api::parse_time(string_at(job->status(), {"startTime"})).value_or(api::time_point::max()),
                       job->name());
    });
    auto kept = static_cast<std::size_t>(std::max<std::int64_t>(0, api::int_at(cron_job_->spec(), {limit})));
    if (finished.size() <= kept) return;
    out_.surplus.insert(out_.surplus.end(), finished.begin(),
                        finished.end() - static_cast<std::ptrdiff_t>(kept));
  }

  void tell(bool warning, std::string reason, std::string message) {
    out_.events.push_back({cron_job_, warning, std::move(reason), std::move(message)});
  }

  const api::object_ptr& cron_job_;
  const std::vector<api::object_ptr>& jobs_;
  json::array active_;
  cron_job_history out_;
};

} // namespace

std::string scheduled_job_name(const api::object& cron_job, std::chrono::sys_seconds start) {
  return fmt::format("{}-{}", cron_job.name(),
                     std::chrono::floor<std::chrono::minutes>(start).time_since_epoch().count());
}

cron_job_history history_of(const api::object_ptr& cron_job, const std::vector<api::object_ptr>& jobs) {
  return history_reader(cron_job, jobs).run();
}

} // namespace troupe::policies::controllers
