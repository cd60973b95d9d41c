#include "actors/volumes/interface/volume_schedule.hpp"
#include "actors/volumes/operations.hpp"
#include "actors/volumes/volume_catalog.hpp"
#include "policies/backup/interface/backup_schedule.hpp"
#include <algorithm>
#include <map>
#include <set>

namespace troupe::actors::backup {

namespace {

using policies::cluster::volume_backup_plan;

// These run in the operation's actor. The schedule reads the result only after that actor has responded.
task<> store_backup_plan(std::shared_ptr<volume_backup_plan> result, volume_operation& operation) {
  *result = co_await plan_volume_backups(operation);
}

task<> store_node_report(std::shared_ptr<command_report> result, std::string node, volume_operation& operation) {
  *result = co_await back_up_node_volumes(operation, node);
}

/// Runs a separate operation for each node, so that a round never waits for a node.
class scheduled_volume_backups {
public:
  scheduled_volume_backups(volume_schedule& owner, std::function<void()> changed)
      : owner_(owner), changed_(std::move(changed)) {}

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
    queue_.set_due(plan.nodes);
    std::erase_if(node_errors_, [&](const auto& each) { return std::ranges::count(plan.nodes, each.first) == 0; });
    plan_errors_ = plan.errors;
    if (oldest_metric_ && plan.oldest_backup) {
      const auto seconds = std::chrono::floor<std::chrono::seconds>(*plan.oldest_backup).time_since_epoch().count();
      // The backups of a repository are unverified while its node prunes it.
      if (queue_.running().empty() || seconds > *oldest_metric_) *oldest_metric_ = seconds;
      *same_disk_metric_ = plan.is_on_same_disk ? 1 : 0;
    }
    quiet_for_ = plan.quiet_period;
    start_next_node();
    report(!plan_errors_.empty());
  }

  /// The owner counts failed attempts, so it is also notified when the same failure occurs again.
  void report(bool has_failed) {
    policies::cluster::volume_schedule_activity activity;
    if (plan_started_) activity.planning_for = now() - *plan_started_;
    for (const auto& [node, started] : queue_.running())
      activity.running_for[node] = now() - started;
    for (const auto& each : node_errors_)
      activity.errors.insert(activity.errors.end(), each.second.begin(), each.second.end());
    activity.errors.insert(activity.errors.end(), plan_errors_.begin(), plan_errors_.end());
    const auto current = policies::cluster::schedule_failure(activity, owner_.context.settings.interval);
    if (std::exchange(owner_.failure, current) != current || has_failed) changed_();
  }

private:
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
    apply_plan(outcome ? *plan : volume_backup_plan{.errors = {outcome.error().message()}});
  }

  task<> run_node(std::string node) {
    const auto result = std::make_shared<command_report>();
    const running_operation operation(core().self(), owner_.context, std::bind_front(store_node_report, result, node));
    const auto outcome = co_await operation.run(core());
    node_errors_[node] = outcome ? result->errors : std::vector<std::string>{outcome.error().message()};
    queue_.finish(node);
    start_next_node();
    report(!node_errors_[node].empty());
  }

  void start_next_node() {
    // Each running backup needs a thread, and memory for one file of its repository.
    constexpr auto each_bytes = object_store::object_bytes_max;
    const auto running_max = owner_.context.env->memory()->share(8, 2 * each_bytes, 8 * each_bytes) / each_bytes;
    const auto node = queue_.start_next(now(), running_max);
    if (!node) return;
    start_task(run_node(*node));
    core().after("start_next_node", policies::cluster::volume_backup_queue::next_node_delay,
                 [this] { start_next_node(); });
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
  std::map<std::string, std::vector<std::string>> node_errors_;
};

} // namespace

task<> volume_schedule::run(std::function<void()> changed) {
  scheduled_volume_backups backups(*this, std::move(changed));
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
