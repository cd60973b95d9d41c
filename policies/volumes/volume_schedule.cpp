#include "policies/volumes/volume_schedule.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

/// Whether the failures of `before` say nothing about the next attempt.
bool has_new_prospects(const scheduled_job& before, const scheduled_job& current) {
  return current.node != before.node || (current.is_node_connected && !before.is_node_connected) ||
         (current.needs_backup && !before.needs_backup);
}

std::string failed_job_message(const failed_job& job, const audience& readers) {
  // A node condition keeps one line, and a health problem keeps only its start.
  constexpr std::size_t error_bytes_max = 700;
  const auto error = job.error.shown_to(readers);
  auto line = std::string(text::first_bytes(std::string_view(error).substr(0, error.find('\n')), error_bytes_max));
  if (error == outside_text::withheld) line = fmt::format("{}: the backup failed {}", job.claim.text(), error);
  return job.next_attempt ? fmt::format("{}; the next attempt is at {}", line, api::format_time(*job.next_attempt))
                          : line;
}

} // namespace

volume_backup_plan plan_backups(const volume_backup_facts& facts, api::time_point now) {
  std::map<std::string, scheduled_job> due;
  auto quiet = std::min(facts.interval, facts.listing_period);
  for (const auto& each : facts.maintenance) {
    if (each.remaining.count() <= 0)
      due[each.uid] = {.claim = each.claim, .uid = each.uid, .node = each.node, .needs_maintenance = true};
    quiet = std::min(quiet, each.remaining);
  }
  auto oldest = now, oldest_verified = now;
  for (const auto& each : facts.selection.claims) {
    if (!each.selected) continue;
    const std::string uid(each.claim->uid());
    const auto found = facts.histories.find(uid);
    auto history = found == facts.histories.end() ? backup_list() : found->second;
    const bool has_unrecorded_damage = facts.damage.changes(history, {});
    facts.damage.apply(history, {});
    const bool needs_backup = is_backup_due(history, facts.interval, now);
    oldest = std::min(oldest, last_success(history, now).value_or(api::time_point()));
    std::erase_if(history, [](const backup_entry& backup) { return !backup.is_verified(); });
    oldest_verified = std::min(oldest_verified, last_success(history, now).value_or(api::time_point()));
    if (!needs_backup && !has_unrecorded_damage) continue;
    auto& job = due[uid];
    job.claim = each.claim->key();
    job.uid = uid;
    job.node = volumes::node_of(*each.volume);
    job.needs_backup = needs_backup;
    job.needs_maintenance = job.needs_maintenance || has_unrecorded_damage;
    job.is_node_connected = !facts.disconnected_nodes.contains(job.node);
  }
  volume_backup_plan plan{.errors = facts.errors, .oldest_backup = oldest_verified};
  for (const auto& each : due)
    plan.jobs.push_back(each.second);
  plan.errors.insert(plan.errors.end(), facts.selection.errors.begin(), facts.selection.errors.end());
  if (due.empty() && plan.errors.empty())
    plan.quiet_period = std::chrono::floor<std::chrono::seconds>(std::min(quiet, oldest + facts.interval - now));
  return plan;
}

void volume_backup_queue::set_due(const std::vector<scheduled_job>& jobs, api::duration now) {
  std::set<std::string_view> due;
  for (const auto& job : jobs) {
    due.insert(job.uid);
    auto& known = entries_.try_emplace(job.uid, entry{.job = job, .since = now}).first->second;
    if (known.phase != job_phase::waiting) continue;
    if (known.failures > 0 && has_new_prospects(known.job, job)) {
      known.failures = 0;
      known.since = std::min(known.since, now);
    }
    known.job = job;
  }
  std::erase_if(entries_,
                [&](const auto& each) { return each.second.phase == job_phase::waiting && !due.contains(each.first); });
}

volume_backup_queue::decision volume_backup_queue::decide(api::duration now, std::size_t running_max) {
  using std::chrono::floor, std::chrono::milliseconds;
  decision out;
  const auto recheck = [&](api::duration delay) {
    out.recheck_after = std::min(delay, out.recheck_after.value_or(delay));
  };
  std::vector<entry*> ready;
  std::vector<queued_job> queue;
  api::duration stagger{};
  for (auto& [uid, each] : entries_) {
    const auto elapsed = now - each.since;
    if (elapsed.count() < 0) {
      recheck(-elapsed);
      continue;
    }
    if (each.phase == job_phase::running) stagger = std::max<api::duration>(stagger, start_delay - elapsed);
    // The jobs of one namespace exclude each other only on the same node.
    job_scope scope{job_class::regular, each.job.node + "/" + each.job.claim.ns};
    queue.push_back(
        {std::move(scope), each.phase, floor<milliseconds>(elapsed), floor<milliseconds>(each.longest_run)});
    ready.push_back(&each);
  }
  const auto admission = admit_jobs(queue, running_max);
  if (admission.recheck_after) recheck(*admission.recheck_after);
  for (const auto position : admission.yield) {
    ready[position]->phase = job_phase::stopping;
    out.yield.push_back(ready[position]->job.uid);
  }
  if (admission.start.empty()) return out;
  if (stagger.count() > 0) {
    recheck(stagger);
    return out;
  }
  auto& first = *ready[admission.start.front()];
  first.phase = job_phase::running;
  first.since = now;
  out.start = first.job;
  return out;
}

void volume_backup_queue::finish(const std::string& uid, const scheduled_job_result& result, api::duration now,
                                 api::time_point time) {
  auto& ended = entries_.at(uid);
  invariant(ended.phase != job_phase::waiting, "only a scheduled job that has started finishes");
  const bool has_yielded = std::exchange(ended.phase, job_phase::waiting) == job_phase::stopping;
  if (has_yielded && !result.is_canceled) {
    ended.longest_run = std::max(ended.longest_run, now - ended.since);
    ended.since = now;
    return;
  }
  const bool has_failed = !result.is_canceled && !result.errors.empty();
  const auto failures = has_failed ? ended.failures + 1 : 0;
  const auto delay = has_failed ? queueing::backoff_delay(backup_retry_delay(interval_), interval_, failures - 1)
                                : std::min<api::duration>(interval_, cancellation_delay);
  // The job of any other PVC in the group would repeat the same backup.
  auto group = result.group;
  group.push_back(uid);
  for (const auto& member : group) {
    const auto found = entries_.find(member);
    if (found == entries_.end() || found->second.phase != job_phase::waiting) continue;
    auto& each = found->second;
    each = {.job = each.job, .since = now + delay, .failures = failures, .next_attempt = time + delay};
    if (has_failed && member == uid) each.errors = result.errors;
    if (!has_failed && !result.is_canceled) entries_.erase(found);
  }
}

volume_schedule_activity volume_backup_queue::activity(api::duration now) const {
  volume_schedule_activity out;
  for (const auto& [uid, each] : entries_) {
    const bool is_running = each.phase != job_phase::waiting;
    if (is_running) out.running_for[each.job.node] = std::max(out.running_for[each.job.node], now - each.since);
    for (const auto& error : each.errors)
      out.failed_jobs.push_back({each.job.claim, outside_text::from_tenants(secrecy::possible, error),
                                 each.since > now ? std::optional(each.next_attempt) : std::nullopt});
  }
  return out;
}

node::component_failure schedule_failure(const volume_schedule_activity& activity, api::duration interval,
                                         const audience& readers) {
  const auto allowed = std::max<api::duration>(interval, std::chrono::minutes(10));
  std::vector<std::string> parts;
  if (activity.planning_for >= allowed)
    parts.push_back(fmt::format("the volume backups have not started after {}", api::human_duration(allowed)));
  for (const auto& [name, elapsed] : activity.running_for)
    if (elapsed >= allowed)
      parts.push_back(
          fmt::format("the volume backups of node {} have not finished after {}", name, api::human_duration(allowed)));
  const char* reason = parts.empty() ? "VolumeBackupFailed" : "BackupStale";
  if (!activity.failed_jobs.empty())
    parts.push_back(failed_job_message(activity.failed_jobs.front(), readers));
  else if (!activity.errors.empty())
    parts.push_back(activity.errors.front());
  if (const auto count = activity.failed_jobs.size() + activity.errors.size(); count > 1)
    parts.back() += fmt::format(" (and {} more; 'troupe backup create' shows them)", count - 1);
  if (parts.empty()) return {};
  return {reason, troupe::text::join(parts, "; ")};
}

} // namespace troupe::policies::cluster
