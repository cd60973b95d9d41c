#include "policies/controller_manager/cron_job/cron_job.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/batch_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/job/job_census.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono;

constexpr int many_starts = 100;

/// Intervals are counted from the last start.
cron_starts starts_of_interval(seconds interval, sys_seconds since, sys_seconds now) {
  if (now < since) return {std::nullopt, since + interval, false};
  auto count = (now - since) / interval;
  auto last = since + count * interval;
  return {count > 0 ? std::optional(last) : std::nullopt, last + interval, count > many_starts};
}

/// RFC 3339 with the zone's distance to UTC, as Go writes it.
std::string time_on_clock(sys_seconds t, absl::TimeZone zone) {
  auto offset = troupe::text::utc_offset(zone, t);
  auto text = api::format_time(t + offset);
  if (offset == seconds(0)) return text;
  text.pop_back();
  hh_mm_ss distance(abs(offset));
  return fmt::format("{}{}{:02}:{:02}", text, offset < seconds(0) ? '-' : '+', distance.hours().count(),
                     distance.minutes().count());
}

/// A start has one name, so that no crash makes it two Jobs.
std::string scheduled_job_name(const api::object& cron_job, std::chrono::sys_seconds start) {
  return fmt::format("{}-{}", cron_job.name(),
                     std::chrono::floor<std::chrono::minutes>(start).time_since_epoch().count());
}

json::object scheduled_job(const api::object& cron_job, sys_seconds start, absl::TimeZone zone) {
  const auto job_template = batchv1::cron_job(cron_job).spec().job_template();
  json::object body;
  const batchv1::job_editor job(body);
  job.set_api_version("batch/v1").set_kind("Job");
  if (job_template.spec()) job.set_spec(job_template.spec());
  job.metadata().set_name(scheduled_job_name(cron_job, start)).set_namespace(cron_job.ns());
  copy_labels_and_annotations(job_template.metadata(), body);
  job.metadata().set_in_annotations(scheduled_time_key, time_on_clock(start, zone));
  add_owner(body, controller_reference(cron_job, "batch/v1", "CronJob"));
  return body;
}

/// One turn of work on one CronJob.
class cron_job_turn {
public:
  cron_job_turn(const cron_job_view& view, api::object_ptr cron_job, api::time_point now)
      : view_(view), cron_job_(std::move(cron_job)), spec_(cron_job_->spec()), now_(now),
        history_(history_of(cron_job_, view.jobs.controlled_by(cron_job_->ns(), cron_job_->uid()))) {}

  plan run() {
    out_.events = std::move(history_.events);
    remove_jobs(history_.surplus);
    if (!cron_job_->deleting() && !spec_.suspend().value_or(false)) follow_schedule();
    if (!same_status(history_.status, cron_job_->status()))
      out_.then(update_status(cron_jobs_type, *cron_job_, std::move(history_.status)));
    return std::move(out_);
  }

private:
  void follow_schedule() {
    auto zone = this->zone();
    if (!zone) return;
    auto text = spec_.schedule();
    auto schedule = troupe::text::cron_expression::parse(text);
    if (!schedule) return tell(true, "UnparseableSchedule", fmt::format("unparseable schedule: \"{}\"", text));
    auto starts = starts_since(*schedule, *zone, earliest_start(), floor<seconds>(now_));
    if (!starts.next && !starts.due)
      return tell(true, "InvalidSchedule", fmt::format("invalid schedule: {} : no date matches it", text));
    // Timers may be a little early.
    // Timers use the monotonic clock, so a long one would miss a jump of the wall clock.
    constexpr api::duration wait_max = std::chrono::seconds(30);
    if (starts.next) out_.look_again_after(std::min<api::duration>(*starts.next - now_ + milliseconds(100), wait_max));
    if (!starts.due) return;
    if (starts.many_missed)
      tell(true, "TooManyMissedTimes",
           "too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew");
    if (may_start()) start(*starts.due, *zone);
  }

  /// A missing package on one host must not stop all CronJobs.
  absl::TimeZone default_zone() {
    if (view_.default_zone == "UTC") return absl::UTCTimeZone();
    if (const auto found = view_.zone(std::string(view_.default_zone))) return *found;
    tell(true, "UnknownTimeZone",
         fmt::format("the schedule uses UTC, because the controller manager's host lacks the cluster's time-zone {}; "
                     "install or update tzdata there",
                     view_.default_zone));
    return absl::UTCTimeZone();
  }

  std::optional<absl::TimeZone> zone() {
    auto name = std::string(spec_.time_zone().value_or(""));
    if (name.empty()) return default_zone();
    if (name == "UTC") return absl::UTCTimeZone();
    auto found = view_.zone(name);
    if (!found) tell(true, "UnknownTimeZone", fmt::format("invalid timeZone: \"{0}\": unknown time zone {0}", name));
    return found;
  }

  /// Starts up to this time are made, or it is too late for them.
  sys_seconds earliest_start() const {
    auto last = batchv1::cron_job_status(history_.status).last_schedule_time();
    if (!last) last = metadata_of(*cron_job_).creation_timestamp();
    auto out = floor<seconds>(last.value_or(now_));
    if (const auto deadline = spec_.starting_deadline_seconds())
      out = std::max(out, floor<seconds>(now_) - seconds(*deadline));
    return out;
  }

  bool may_start() {
    auto policy = spec_.concurrency_policy();
    if (history_.active.empty() || (policy != "Forbid" && policy != "Replace")) return true;
    if (policy == "Forbid") {
      tell(false, "JobAlreadyActive",
           "Not starting job because prior execution is running and concurrency policy is Forbid");
      return false;
    }
    remove_jobs(history_.active);
    batchv1::cron_job_status_editor(history_.status).clear_active();
    return true;
  }

  void start(sys_seconds time, absl::TimeZone zone) {
    // The new job is listed as active when it is seen: its uid is not known yet.
    batchv1::cron_job_status_editor(history_.status).set_last_schedule_time(time);
    auto s = create(jobs_type, scheduled_job(*cron_job_, time, zone));
    // There is one job a minute at most, whatever "@every" says.
    if (view_.jobs.find(s.key)) return;
    s.exists_is_success = true;
    s.on_success = event{cron_job_, false, "SuccessfulCreate", fmt::format("Created job {}", s.key.name)};
    s.on_failure = event{cron_job_, true, "FailedCreate", "Error creating job: {error}"};
    out_.then(std::move(s));
    out_.reason = "starts a job";
  }

  void remove_jobs(const std::vector<api::object_ptr>& jobs) {
    batch removals;
    for (auto& job : jobs) {
      auto s = remove(jobs_type, *job);
      s.policy = propagation::background;
      s.on_success = event{cron_job_, false, "SuccessfulDelete", fmt::format("Deleted job {}", job->name())};
      s.on_failure = event{cron_job_, true, "FailedDelete", "Deleted job: {error}"};
      removals.push_back(std::move(s));
    }
    out_.then(std::move(removals));
  }

  void tell(bool warning, std::string reason, std::string message) {
    out_.events.push_back({cron_job_, warning, std::move(reason), std::move(message)});
  }

  const cron_job_view& view_;
  api::object_ptr cron_job_;
  batchv1::cron_job_spec spec_;
  api::time_point now_;
  cron_job_history history_;
  plan out_;
};

} // namespace

cron_starts starts_since(const troupe::text::cron_expression& schedule, absl::TimeZone zone, sys_seconds since,
                         sys_seconds now) {
  if (schedule.interval() > seconds(0)) return starts_of_interval(schedule.interval(), since, now);
  cron_starts out;
  out.next = schedule.next(std::max(since, now), zone);
  int count = 0;
  auto t = schedule.next(since, zone);
  for (; t && *t <= now && count <= many_starts; t = schedule.next(*t, zone), ++count) out.due = t;
  if (count <= many_starts) return out;
  out.many_missed = true;
  // Of years of missed starts only the last ones are looked at.
  for (seconds back = hours(1);; back *= 2) {
    auto first = schedule.next(std::max(*out.due, now - back), zone);
    if (first && *first > now && now - back > *out.due) continue;
    for (t = first; t && *t <= now; t = schedule.next(*t, zone)) out.due = t;
    return out;
  }
}

plan plan_cron_job(const cron_job_view& view, const api::object_key& key, api::time_point now) {
  auto cron_job = view.cron_jobs.find(key);
  return cron_job ? cron_job_turn(view, cron_job, now).run() : plan{};
}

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

cron_job_history history_of(const api::object_ptr& cron_job, const std::vector<api::object_ptr>& jobs) {
  return history_reader(cron_job, jobs).run();
}

} // namespace troupe::policies::controllers
