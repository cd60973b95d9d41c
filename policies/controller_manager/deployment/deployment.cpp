#include "policies/controller_manager/deployment/deployment.hpp"
#include "policies/api/editors/apps_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/common/template_match.hpp"
#include "policies/controller_manager/deployment/deployment_conditions.hpp"
#include "policies/controller_manager/deployment/deployment_history.hpp"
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
    out_.after_failure = [s = state_](const std::string& error) mutable {
      batch out;
      // Somebody has the name: the next plan sees who.
      if (error.find("already exists") != error.npos) return out;
      auto text = fmt::format("Failed to create new replica set \"{}\": {}", s.new_set()->name(), error);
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

} // namespace troupe::policies::controllers
