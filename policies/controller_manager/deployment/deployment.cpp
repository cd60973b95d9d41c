#include "policies/controller_manager/deployment/deployment.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/apps_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/deployment/deployment_rollout.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::controllers {

namespace {

const api::group_resource deployments_type{"apps", "deployments"};
const api::group_resource sets_type{"apps", "replicasets"};

std::vector<api::object_ptr> candidates(const api::object_table& sets, const api::object& deployment) {
  std::vector<api::object_ptr> out;
  for_each_in(sets, std::string(deployment.ns()), [&](const api::object_ptr& set) {
    const auto controller = controller_of(*set);
    if (!controller || controller.uid() == deployment.uid()) out.push_back(set);
  });
  return out;
}

step status_step(const deployment_state& s) {
  auto out = update_status(deployments_type, *s.deployment, s.status);
  if (!s.revision.empty()) edit_metadata(out.body).set_in_annotations(revision_annotation, s.revision);
  return out;
}

bool status_differs(const deployment_state& s) {
  return !same_status(s.status, s.deployment->status()) ||
         s.revision != annotation_of(*s.deployment, revision_annotation);
}

/// Writes the size and what is known about it into a set that changes its size, or whose notes are out of date.
enum class notes { only_with_size, always };
void write_size(const deployment_state& s, rollout_set& set, notes when) {
  if (set.replicas == set.before && set.object && when == notes::only_with_size) return;
  set.annotate(desired_replicas_annotation, std::to_string(s.replicas));
  set.annotate(max_replicas_annotation, std::to_string(s.replicas + s.max_surge));
  if (set.replicas == set.before) return;
  set.changed = true;
  appsv1::replica_set_editor(set.body).spec().set_replicas(set.replicas);
}

step set_step(const deployment_state& s, const rollout_set& set) {
  auto out = set.object ? update(sets_type, set.body) : create(sets_type, set.body);
  if (set.replicas != set.before)
    out.on_success =
        event{s.deployment, false, "ScalingReplicaSet",
              fmt::format("Scaled {} replica set {} from {} to {}", set.replicas > set.before ? "up" : "down",
                          set.name(), set.before, set.replicas)};
  if (!set.object)
    out.on_failure = event{s.deployment, true, "ReplicaSetCreateError",
                           fmt::format("Failed to create new replica set \"{}\": {{error}}", set.name())};
  return out;
}

/// One turn of work on one deployment.
class turn {
public:
  turn(const deployment_view& view, deployment_state state) : view_(view), state_(std::move(state)) {}

  plan run() {
    auto& s = state_;
    if (s.deployment->deleting()) {
      count_status(s);
    } else {
      note_pause(s);
      sync_new_set(s);
      if (s.paused || is_scaling(s)) resize();
      else if (!advance()) return std::move(out_);
    }
    if (status_differs(s)) out_.then(status_step(s));
    return std::move(out_);
  }

private:
  /// Pause or change of size: no new set, no progress.
  void resize() {
    scale(state_);
    write_sets(notes::always);
    if (state_.paused) out_.then(remove_old_sets(state_));
    count_status(state_);
  }

  /// The strategy's next step. False if the plan ends here with its own status.
  bool advance() {
    auto& s = state_;
    bool wait = !s.rolling && (scale_down_old(s) || old_pods_run());
    const auto is_taken = [this](auto& name) { return taken(name); };
    if (!wait && !s.new_set() && !create_new_set(s, is_taken, view_.pods.without_controller(s.deployment->ns()))) {
      out_.reason = "another replica set has the name of the new one";
      out_.then(status_step(s));
      return false;
    }
    if (!wait) {
      if (s.rolling) roll(s);
      else s.new_set()->replicas = s.replicas;
    }
    bool complete = is_complete(s, s.deployment->status());
    write_sets(notes::only_with_size);
    if (complete && !wait) out_.then(remove_old_sets(s));
    count_status(s);
    if (auto delay = judge_progress(s)) out_.look_again_after(*delay);
    return true;
  }

  bool taken(const std::string& name) const {
    return view_.replica_sets.find({std::string(state_.deployment->ns()), name}) != nullptr;
  }

  /// Recreate waits until the last pod of another template is gone.
  bool old_pods_run() {
    auto* fresh = state_.new_set();
    for (auto* set : state_.old_sets()) {
      if (set == fresh || !set->object) continue;
      // The pod informer may not show the set's newest pods yet.
      if (set->actual > 0) return true;
      for (auto& pod : view_.pods.controlled_by(set->object->ns(), set->object->uid()))
        if (!api::is_terminal(*pod)) return true;
    }
    return false;
  }

  void write_sets(notes when) {
    batch steps;
    for (auto& set : state_.sets) {
      bool noted = when == notes::always && (set.replicas > 0 || set.before > 0);
      write_size(state_, set, noted ? notes::always : notes::only_with_size);
      if (!set.object || set.changed) steps.push_back(set_step(state_, set));
    }
    if (state_.new_set() && !state_.new_set()->object) explain_failure();
    out_.then(std::move(steps));
  }

  void explain_failure() {
    out_.after_failure = [s = state_](const error& cause) mutable {
      batch out;
      // Somebody has the name: the next plan sees who.
      if (cause.code() == error_code::already_exists) return out;
      auto text = fmt::format("Failed to create new replica set \"{}\": {}", s.new_set()->name(), cause);
      s.status = json::object(s.deployment->status(), json::storage_ptr());
      if (s.progress_deadline_seconds())
        set_condition(s.status, {"Progressing", "False", "ReplicaSetCreateError", text}, s.now, update_time::present);
      s.revision = annotation_of(*s.deployment, revision_annotation);
      if (status_differs(s)) out.push_back(status_step(s));
      return out;
    };
  }

  const deployment_view& view_;
  deployment_state state_;
  plan out_;
};

plan refuse(const api::object_ptr& deployment) {
  plan out;
  out.events.push_back({deployment, true, "SelectingAll",
                        "This deployment is selecting all pods. A non-empty selector is required."});
  auto body = editable(*deployment);
  appsv1::deployment_editor(body).status().set_observed_generation(deployment->generation());
  if (!api::semantically_equal(body, deployment->body())) out.then(update(deployments_type, std::move(body), "status"));
  return out;
}

} // namespace

plan plan_deployment(const deployment_view& view, const api::object_key& key, api::time_point now) {
  auto deployment = view.deployments.find(key);
  if (!deployment) return {};
  auto selector = api::label_selector::from(appsv1::deployment(*deployment).spec().selector());
  if (!selector) return {};
  if (selector->selects_everything()) return refuse(deployment);
  auto claimed =
    claim({*deployment, "apps/v1", "Deployment"}, sets_type, *selector, candidates(view.replica_sets, *deployment));
  if (claimed.changes.empty()) claimed.changes = record_equivalent_templates(deployment, sets_type, claimed.owned);
  if (claimed.changes.empty()) return turn(view, read_deployment(deployment, std::move(claimed.owned), now)).run();
  // Sets that change hands are not scaled with the same breath: the second update would find a newer version.
  plan out;
  out.then(std::move(claimed.changes));
  return out;
}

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
