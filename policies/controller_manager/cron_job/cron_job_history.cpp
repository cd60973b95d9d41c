#include "policies/controller_manager/cron_job/cron_job_history.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/batch_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/cron_job/cron_job.hpp"
#include "policies/controller_manager/job/job_census.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

bool has_completed(batchv1::job job) noexcept { return api::is_condition_true(job.status().conditions(), "Complete"); }

/// Empty if somebody made the Job by hand, as `kubectl create job --from` does.
std::optional<std::chrono::sys_seconds> scheduled_start(const api::object& cron_job, const api::object& job) {
  auto time = api::parse_time(annotation_of(job, scheduled_time_key));
  if (!time) return std::nullopt;
  auto start = std::chrono::floor<std::chrono::seconds>(*time);
  return job.name() == scheduled_job_name(cron_job, start) ? std::optional(start) : std::nullopt;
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
    const batchv1::cron_job_status_editor status(out_.status);
    active_.empty() ? status.clear_active() : status.set_active(active_);
    const auto spec = batchv1::cron_job(*cron_job_).spec();
    keep_latest(true, spec.successful_jobs_history_limit());
    keep_latest(false, spec.failed_jobs_history_limit());
    return std::move(out_);
  }

private:
  void follow_listed() {
    for (auto& reference : batchv1::cron_job(*cron_job_).status().active().document()) {
      auto uid = corev1::object_reference(reference).uid(), name = corev1::object_reference(reference).name();
      auto job = std::ranges::find_if(jobs_, [&](auto& j) { return j->uid() == uid; });
      if (job == jobs_.end()) {
        tell(false, "MissingJob", fmt::format("Active job went missing: {}", name));
      } else if (is_finished_job(**job)) {
        auto how = has_completed(**job) ? "Complete" : "Failed";
        tell(false, "SawCompletedJob", fmt::format("Saw completed job: {}, condition: {}", name, how));
      } else {
        active_.push_back(reference);
        out_.active.push_back(*job);
      }
    }
  }

  void follow(const api::object& job, const api::object_ptr& handle) {
    auto start = scheduled_start(*cron_job_, job);
    const batchv1::cron_job_status_editor status(out_.status);
    // An absent time compares as earlier than any other.
    if (start && status.view().last_schedule_time() < *start) status.set_last_schedule_time(*start);
    const auto end = batchv1::job(job).status().completion_time();
    if (end && has_completed(job) && status.view().last_successful_time() < *end) status.set_last_successful_time(*end);
    if (is_finished_job(job) || std::ranges::find(out_.active, handle) != out_.active.end()) return;
    if (start) {
      active_.push_back(job_reference(job));
      out_.active.push_back(handle);
    } else {
      tell(true, "UnexpectedJob",
           fmt::format("Saw a job that the controller did not create or forgot: {}", job.name()));
    }
  }

  void keep_latest(bool completed, std::optional<std::int64_t> limit) {
    if (!limit) return;
    std::vector<api::object_ptr> finished;
    for (auto& job : jobs_)
      if (is_finished_job(*job) && has_completed(*job) == completed && !job->deleting()) finished.push_back(job);
    std::ranges::sort(finished, {}, [](auto& job) {
      return std::pair(batchv1::job(*job).status().start_time().value_or(api::time_point::max()), job->name());
    });
    auto kept = static_cast<std::size_t>(std::max<std::int64_t>(0, *limit));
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
