#include "policies/controller_manager/deployment/deployment_conditions.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/apps_v1.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

constexpr std::string_view progressing = "Progressing";

void set(deployment_state& s, condition_change change) {
  set_condition(s.status, change, s.now, update_time::present);
}

/// "ReplicaSet "x" …", or the deployment itself while there is no set.
std::string subject(deployment_state& s) {
  return s.new_set() ? fmt::format("ReplicaSet \"{}\"", s.new_set()->name())
                     : fmt::format("Deployment \"{}\"", s.deployment->name());
}

bool moved(appsv1::deployment_status before, appsv1::deployment_status after) {
  return after.updated_replicas() > before.updated_replicas() || after.ready_replicas() > before.ready_replicas() ||
         after.available_replicas() > before.available_replicas() ||
         after.replicas() - after.updated_replicas() < before.replicas() - before.updated_replicas();
}

std::optional<api::time_point> last_update(appsv1::deployment_status status) {
  return api::find_condition(status.conditions(), progressing).last_update_time();
}

bool timed_out(const deployment_state& s, std::int64_t deadline_seconds) {
  auto reason = condition_reason(s.status, progressing);
  if (reason.empty() || reason == "NewReplicaSetAvailable") return false;
  if (reason == "ProgressDeadlineExceeded") return true;
  auto from = last_update(s.status);
  return from && *from + std::chrono::seconds(deadline_seconds) < s.now;
}

/// Movement refreshes the condition's update time even where nothing else of it changes.
void set_moving(deployment_state& s) {
  replace_condition(s.status, {"Progressing", "True", "ReplicaSetUpdated", subject(s) + " is progressing."}, s.now,
                    update_time::present);
}

void take_over_failures(deployment_state& s) {
  appsv1::replica_set_condition failure;
  for (auto& x : s.sets) {
    if (!x.object) continue;
    const auto found = api::find_condition(appsv1::replica_set(*x.object).status().conditions(), "ReplicaFailure");
    if (found && (!failure || &x == s.new_set())) failure = found;
  }
  if (!failure) {
    remove_condition(s.status, "ReplicaFailure");
    return;
  }
  set(s,
      {"ReplicaFailure", std::string(failure.status()), std::string(failure.reason()), std::string(failure.message())});
}

} // namespace

void note_pause(deployment_state& s) {
  auto reason = condition_reason(s.status, progressing);
  if (!s.progress_deadline_seconds() || reason == "ProgressDeadlineExceeded") return;
  if (s.paused && reason != "DeploymentPaused")
    set(s, {"Progressing", "Unknown", "DeploymentPaused", "Deployment is paused"});
  else if (!s.paused && reason == "DeploymentPaused")
    set(s, {"Progressing", "Unknown", "DeploymentResumed", "Deployment is resumed"});
}

bool is_complete(const deployment_state& s, appsv1::deployment_status status) {
  return status.updated_replicas() == s.replicas && status.replicas() == s.replicas &&
         status.available_replicas() == s.replicas && status.observed_generation() >= s.deployment->generation();
}

void count_status(deployment_state& s) {
  std::int64_t actual = 0, ready = 0, ending = 0;
  for (auto& x : s.sets) {
    if (x.object) ending += appsv1::replica_set(*x.object).status().terminating_replicas().value_or(0);
    actual += x.actual;
    ready += x.ready;
  }
  auto available = s.total_available();
  appsv1::deployment_status_editor(s.status)
      .set_observed_generation(s.deployment->generation())
      .set_replicas(actual)
      .set_updated_replicas(s.new_set() ? s.new_set()->actual : 0)
      .set_ready_replicas(ready)
      .set_available_replicas(available)
      .set_terminating_replicas(ending)
      .set_unavailable_replicas(std::max<std::int64_t>(0, s.total_replicas() - available));
  if (available >= s.replicas - s.max_unavailable)
    set(s, {"Available", "True", "MinimumReplicasAvailable", "Deployment has minimum availability."});
  else
    set(s, {"Available", "False", "MinimumReplicasUnavailable", "Deployment does not have minimum availability."});
}

std::optional<api::duration> judge_progress(deployment_state& s) {
  auto deadline = s.progress_deadline_seconds();
  if (!deadline) remove_condition(s.status, progressing);
  const appsv1::deployment_status status = s.status;
  bool was_complete = status.replicas() == status.updated_replicas() &&
                      condition_reason(s.status, progressing) == "NewReplicaSetAvailable";
  if (deadline && !was_complete) {
    if (is_complete(s, s.status))
      set(s, {"Progressing", "True", "NewReplicaSetAvailable", subject(s) + " has successfully progressed."});
    else if (moved(s.deployment->status(), s.status)) set_moving(s);
    else if (timed_out(s, *deadline))
      set(s, {"Progressing", "False", "ProgressDeadlineExceeded", subject(s) + " has timed out progressing."});
  }
  take_over_failures(s);
  auto from = last_update(s.status);
  if (!deadline || !from || is_complete(s, s.status) ||
      condition_reason(s.status, progressing) == "ProgressDeadlineExceeded")
    return std::nullopt;
  auto left = *from + std::chrono::seconds(*deadline) - s.now;
  return std::max<api::duration>(left, api::duration::zero()) + std::chrono::seconds(1);
}

} // namespace troupe::policies::controllers
