#include "actors/volumes/interface/volume_schedule.hpp"
#include "actors/volumes/operations.hpp"
#include "actors/volumes/volume_catalog.hpp"
#include "policies/backup/interface/backup_schedule.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>

namespace troupe::actors::backup {

namespace {

std::vector<std::string> volume_round_errors(const api::json::object& status) {
  auto errors = api::strings_at(status, {"result", "errors"});
  if (status.contains("error")) errors.emplace_back(api::string_at(status, {"error"}));
  return errors;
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
    if (oldest_metric_ && !std::ranges::includes(selected_, selected)) *oldest_metric_ = 0;
    if (selected != selected_ || !found.errors.empty()) quiet_since_.reset();
    selected_ = std::move(selected);
  }

  void start_round() {
    // Listing a bucket costs money.
    if (plan_ ||
        (quiet_since_ && !policies::cluster::is_older_than(*quiet_since_, quiet_for_, owner_.context.env->now())))
      return;
    quiet_since_ = owner_.context.env->now();
    plan_ = launch(plan_volume_backups, api::json::object());
    plan_started_ = now();
  }

  /// Takes the status of `plan_volume_backups`. An empty status means that nothing is due.
  void apply_plan(const api::json::object& status) {
    const auto due = api::strings_at(status, {"result", "nodes"});
    queue_.set_due(due);
    std::erase_if(node_errors_, [&](const auto& each) { return std::ranges::count(due, each.first) == 0; });
    plan_errors_ = volume_round_errors(status);
    if (oldest_metric_) *oldest_metric_ = api::int_at(status, {"result", "oldestBackup"}, *oldest_metric_);
    quiet_for_ = std::chrono::seconds(api::int_at(status, {"result", "quietSeconds"}));
    report(!plan_errors_.empty());
  }

  task<> run_for(api::duration period) {
    const auto until = now() + period;
    for (auto remaining = period; remaining.count() > 0; remaining = until - now()) {
      if (plan_ || !running_.empty()) remaining = std::min<api::duration>(remaining, std::chrono::milliseconds(250));
      co_await wait_for(*owner_.context.core, remaining);
      poll_operations();
    }
  }

private:
  [[nodiscard]] api::duration now() const {
    return std::chrono::duration_cast<api::duration>(owner_.context.core->self().clock().now().time_since_epoch());
  }

  [[nodiscard]] std::unique_ptr<running_operation> launch(operation_body body, api::json::object request) const {
    return std::make_unique<running_operation>(owner_.context.core->self(), owner_.context, body, std::move(request));
  }

  void poll_operations() {
    if (plan_ && plan_->done()) apply_plan(std::exchange(plan_, nullptr)->status());
    bool has_failed = false;
    for (auto& [name, operation] : running_) {
      if (!operation->done()) continue;
      node_errors_[name] = volume_round_errors(operation->status());
      has_failed = has_failed || !node_errors_[name].empty();
      queue_.finish(name);
      operation.reset();
    }
    std::erase_if(running_, [](const auto& each) { return !each.second; });
    // Each running backup needs a thread, and memory for one file of its repository.
    constexpr auto each_bytes = object_store::object_bytes_max;
    const auto running_max = owner_.context.env->memory()->share(8, 2 * each_bytes, 8 * each_bytes) / each_bytes;
    if (const auto name = queue_.start_next(now(), running_max)) {
      api::json::object request;
      request["node"] = *name;
      running_[*name] = launch(back_up_node_volumes, std::move(request));
    }
    report(has_failed);
  }

  /// Names the overdue nodes and the first error, so that a stuck node does not hide the failure of another.
  [[nodiscard]] policies::node::component_failure current_failure() const {
    const auto allowed = std::max<api::duration>(owner_.context.settings.interval, std::chrono::minutes(10));
    std::vector<std::string> parts;
    if (plan_ && now() - plan_started_ >= allowed)
      parts.push_back(fmt::format("the volume backups have not started after {}", api::human_duration(allowed)));
    for (const auto& each : running_)
      if (now() - queue_.started_at(each.first) >= allowed)
        parts.push_back(fmt::format("the volume backups of node {} have not finished after {}", each.first,
                                    api::human_duration(allowed)));
    const char* reason = parts.empty() ? "VolumeBackupFailed" : "BackupStale";
    std::vector<std::string> errors;
    for (const auto& each : node_errors_)
      errors.insert(errors.end(), each.second.begin(), each.second.end());
    errors.insert(errors.end(), plan_errors_.begin(), plan_errors_.end());
    if (!errors.empty()) parts.push_back(errors.front());
    if (errors.size() > 1)
      parts.back() += fmt::format(" (and {} more; 'troupe backup create' shows them)", errors.size() - 1);
    if (parts.empty()) return {};
    return {reason, troupe::text::join(parts, "; ")};
  }

  /// The owner counts failed attempts, so it is also notified when the same failure occurs again.
  void report(bool has_failed) {
    const auto current = current_failure();
    if (std::exchange(owner_.failure, current) != current || has_failed) changed_();
  }

  volume_schedule& owner_;
  std::function<void()> changed_;
  std::unique_ptr<running_operation> plan_;
  api::duration plan_started_{}, quiet_for_{};
  std::optional<api::time_point> quiet_since_;
  std::set<std::string> selected_; ///< The UIDs of the PVCs
  std::shared_ptr<metrics::cell> oldest_metric_, left_out_metric_;
  std::vector<std::string> plan_errors_;
  policies::cluster::volume_backup_queue queue_;
  std::map<std::string, std::unique_ptr<running_operation>> running_;
  std::map<std::string, std::vector<std::string>> node_errors_;
};

} // namespace

task<> volume_schedule::run(std::function<void()> changed) {
  scheduled_volume_backups backups(*this, std::move(changed));
  bool is_used = false;
  int failed_listings = 0;
  for (;;) {
    co_await backups.run_for(policies::cluster::backup_retry_delay(context.settings.interval));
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
      backups.apply_plan(api::json::object());
  }
}

} // namespace troupe::actors::backup
