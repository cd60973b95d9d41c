#include "policies/volumes/volume_schedule.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::cluster {

volume_backup_plan plan_backups(const volume_backup_facts& facts, api::time_point now) {
  std::set<std::string> due;
  auto quiet = std::min(facts.interval, facts.listing_period);
  for (const auto& each : facts.maintenance) {
    if (each.remaining.count() <= 0) due.insert(each.node);
    quiet = std::min(quiet, each.remaining);
  }
  auto oldest = now, oldest_verified = now;
  for (const auto& each : facts.selection.claims) {
    if (!each.selected) continue;
    const auto found = facts.histories.find(each.claim->uid());
    auto history = found == facts.histories.end() ? backup_list() : found->second;
    if (facts.damage.changes(history, {})) due.emplace(volumes::node_of(*each.volume));
    facts.damage.apply(history, {});
    if (is_backup_due(history, facts.interval, now)) due.emplace(volumes::node_of(*each.volume));
    oldest = std::min(oldest, last_success(history, now).value_or(api::time_point()));
    std::erase_if(history, [](const backup_entry& backup) { return !backup.is_verified(); });
    oldest_verified = std::min(oldest_verified, last_success(history, now).value_or(api::time_point()));
  }
  volume_backup_plan plan{.nodes = {due.begin(), due.end()}, .errors = facts.errors, .oldest_backup = oldest_verified};
  plan.errors.insert(plan.errors.end(), facts.selection.errors.begin(), facts.selection.errors.end());
  if (due.empty() && plan.errors.empty())
    plan.quiet_period = std::chrono::floor<std::chrono::seconds>(std::min(quiet, oldest + facts.interval - now));
  return plan;
}

node::component_failure schedule_failure(const volume_schedule_activity& activity, api::duration interval) {
  const auto allowed = std::max<api::duration>(interval, std::chrono::minutes(10));
  std::vector<std::string> parts;
  if (activity.planning_for >= allowed)
    parts.push_back(fmt::format("the volume backups have not started after {}", api::human_duration(allowed)));
  for (const auto& [name, elapsed] : activity.running_for)
    if (elapsed >= allowed)
      parts.push_back(
          fmt::format("the volume backups of node {} have not finished after {}", name, api::human_duration(allowed)));
  const char* reason = parts.empty() ? "VolumeBackupFailed" : "BackupStale";
  if (!activity.errors.empty()) parts.push_back(activity.errors.front());
  if (activity.errors.size() > 1)
    parts.back() += fmt::format(" (and {} more; 'troupe backup create' shows them)", activity.errors.size() - 1);
  if (parts.empty()) return {};
  return {reason, troupe::text::join(parts, "; ")};
}

} // namespace troupe::policies::cluster
