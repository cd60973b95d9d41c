#include "actors/volumes/interface/volume_schedule.hpp"
#include "actors/volumes/operations.hpp"
#include "actors/volumes/volume_catalog.hpp"
#include "policies/backup/interface/backup_schedule.hpp"
#include <algorithm>
#include <map>
#include <set>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

namespace {

using policies::cluster::volume_backup_plan;

// These run in the operation's actor. The schedule reads the result only after that actor has responded.
task<> store_backup_plan(std::shared_ptr<volume_backup_plan> result, volume_operation& operation) {
  *result = co_await plan_volume_backups(operation);
}

task<> store_job_result(std::shared_ptr<policies::cluster::scheduled_job_result> result,
                        policies::cluster::scheduled_job job, volume_operation& operation) {
  co_await run_scheduled_job(operation, job, *result);
}

/// Runs a separate operation for each job, so that none waits for the node, the hook or the repository of another.
class scheduled_volume_backups {
public:
  scheduled_volume_backups(volume_schedule& owner, std::function<void()> changed)
      : owner_(owner), changed_(std::move(changed)), queue_(owner.context.settings.interval) {}

  void set_selection(const policies::cluster::volume_selection& found) {
    std::set<std::string> selected;
    for (const auto& each : found.claims)
      if (each.selected) selected.emplace(each.claim->uid());
    const auto series = [](const char* target) {
      return metrics::instruments::instance().count(last_success_metric, {{"target", target}});
    };
    left_out_metric_ = found.left_out().empty() ? nullptr : series("unselected-volumes");
    oldest_metric_ = selected.empty() ? nullptr : series("volumes");
    same_disk_metric_ =
        selected.empty() ? nullptr : metrics::instruments::instance().count(same_disk_metric, {{"target", "volumes"}});
    if (oldest_metric_ && !std::ranges::includes(selected_, selected)) *oldest_metric_ = 0;
    if (selected != selected_ || !found.errors.empty()) quiet_since_.reset();
    selected_ = std::move(selected);
  }

  void start_round() {
    const auto time = owner_.context.env->now();
    // Listing a bucket costs money.
    if (plan_started_ || (quiet_since_ && !policies::cluster::is_older_than(*quiet_since_, quiet_for_, time))) return;
    quiet_since_ = time;
    start_task(run_plan());
  }

  void apply_plan(const volume_backup_plan& plan) {
    queue_.set_due(plan.jobs, now());
    plan_errors_ = plan.errors;
    if (oldest_metric_ && plan.oldest_backup) {
      const auto seconds = std::chrono::floor<std::chrono::seconds>(*plan.oldest_backup).time_since_epoch().count();
      // The backups of a repository are unverified while its node prunes it.
      if (running_.empty() || seconds > *oldest_metric_) *oldest_metric_ = seconds;
      *same_disk_metric_ = plan.is_on_same_disk ? 1 : 0;
    }
    quiet_for_ = plan.quiet_period;
    update_jobs();
    report(!plan_errors_.empty());
  }

  policies::cluster::canceled_jobs cancel_jobs() {
    policies::cluster::canceled_jobs canceled;
    for (auto& [uid, each] : running_) {
      canceled.progress[each.label] = each.operation->status().progress.value_or("");
      each.yields = false;
      each.operation->cancel();
    }
    return canceled;
  }

  /// The owner counts failed attempts, so it is also notified when the same failure occurs again.
  void report(bool has_failed) {
    auto activity = queue_.activity(now());
    if (plan_started_) activity.planning_for = now() - *plan_started_;
    activity.errors = plan_errors_;
    const auto interval = owner_.context.settings.interval;
    const auto current = policies::cluster::schedule_failure(activity, interval, policies::audience::cluster());
    const auto details = policies::cluster::schedule_failure(activity, interval, policies::audience::administrators());
    owner_.failure_details = details.message;
    if (std::exchange(owner_.failure, current) != current || has_failed) changed_();
  }

private:
  struct running_job {
    std::string label;
    const running_operation* operation;
    bool yields = false; ///< The schedule has canceled it to free its slot.
  };

  [[nodiscard]] actor_core& core() const { return *owner_.context.core; }
  [[nodiscard]] api::duration now() const {
    return std::chrono::duration_cast<api::duration>(core().self().clock().now().time_since_epoch());
  }

  task<> run_plan() {
    plan_started_ = now();
    const auto plan = std::make_shared<volume_backup_plan>();
    const running_operation operation(core().self(), owner_.context, std::bind_front(store_backup_plan, plan));
    const auto outcome = co_await operation.run(core());
    plan_started_.reset();
    if (outcome) co_return apply_plan(*plan);
    // The queue stays, because a plan that fails must not end the backoff of its jobs.
    plan_errors_ = {outcome.error().message()};
    quiet_for_ = {};
    report(true);
  }

  task<> run_job(policies::cluster::scheduled_job job) {
    auto context = owner_.context;
    context.is_scheduled = context.has_one_claim = true;
    const auto result = std::make_shared<policies::cluster::scheduled_job_result>();
    const running_operation operation(core().self(), context, std::bind_front(store_job_result, result, job));
    running_.emplace(job.uid, running_job{job.claim.text(), &operation});
    const auto outcome = co_await operation.run(core());
    const bool has_yielded = running_.extract(job.uid).mapped().yields;
    result->is_canceled = operation.is_canceled() && !has_yielded;
    if (!outcome) result->errors = {job.claim.text() + ": " + outcome.error().message()};
    if (result->is_canceled) spdlog::info("volume_backup: scheduled_job_canceled pvc={}", job.claim.text());
    queue_.finish(job.uid, *result, now(), owner_.context.env->now());
    update_jobs();
    report(!operation.is_canceled() && !result->errors.empty());
  }

  void update_jobs() {
    for (;;) {
      const auto decision = queue_.decide(now(), concurrent_jobs_max(*owner_.context.env));
      for (const auto& uid : decision.yield) {
        auto& job = running_.at(uid);
        job.yields = !job.operation->is_canceled();
        job.operation->cancel();
      }
      if (decision.recheck_after) timer_.restart(*decision.recheck_after);
      if (!decision.start) return;
      start_task(run_job(*decision.start));
    }
  }

  volume_schedule& owner_;
  std::function<void()> changed_;
  std::optional<api::duration> plan_started_; ///< Is set while the plan runs
  api::duration quiet_for_{};
  std::optional<api::time_point> quiet_since_;
  std::set<std::string> selected_; ///< The UIDs of the PVCs
  std::shared_ptr<metrics::cell> oldest_metric_, left_out_metric_, same_disk_metric_;
  std::vector<std::string> plan_errors_;
  policies::cluster::volume_backup_queue queue_;
  std::map<std::string, running_job> running_; ///< By the UID of the PVC
  actor_timer timer_{core(), "update_jobs", [this] { update_jobs(); }};
};

} // namespace

task<> volume_schedule::run(std::function<void()> changed) {
  scheduled_volume_backups backups(*this, std::move(changed));
  cancel = [&backups] { return backups.cancel_jobs().encode(); };
  bool is_used = false;
  int failed_listings = 0;
  for (;;) {
    co_await wait_for(*context.core, policies::cluster::backup_retry_delay(context.settings.interval));
    backups.report(false); // An operation may have become overdue.
    try {
      const auto found = co_await find_local_claims(context.api_client(), "");
      backups.set_selection(found);
      // Manual backups and those of deleted PVCs are verified too.
      const auto key = co_await read_backup_key(context);
      is_used = !key.empty() || !found.errors.empty() || std::ranges::any_of(found.claims, &local_claim::selected);
      failed_listings = 0;
    } catch (const std::runtime_error&) {
      // The round tries again, and reports the error. A short outage does not concern a cluster without such backups.
      is_used = is_used || ++failed_listings >= 3;
    }
    if (is_used)
      backups.start_round();
    else
      backups.apply_plan({});
  }
}

} // namespace troupe::actors::backup
