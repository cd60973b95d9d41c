#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/controller_manager/deployment/deployment_state.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

struct deployment_view {
  const api::object_table& deployments;
  const api::object_table& replica_sets;
  const api::object_table& pods;
};

/// The next step of a rollout: owns one ReplicaSet per template, scales them by the strategy (RollingUpdate with
/// maxSurge and maxUnavailable, or Recreate), in proportion when the size changes in between, keeps revisions in
/// annotations, removes old ReplicaSets over the history limit, and writes the status with conditions and progress
/// deadline. A status update carries the annotation `deployment.kubernetes.io/revision`, as in Kubernetes. Events:
/// ScalingReplicaSet, ReplicaSetCreateError, SelectingAll.
[[nodiscard]] plan plan_deployment(const deployment_view& view, const api::object_key& key, api::time_point now);

/// Notes in the status that the rollout was paused or resumed.
void note_pause(deployment_state& state);

/// Counts replicas and judges availability.
void count_status(deployment_state& state);

/// Judges progress: complete, moving, or over the deadline; and takes over failures of the sets. Gives the time after
/// which to look again because the deadline passes then.
std::optional<api::duration> judge_progress(deployment_state& state);

/// All wanted pods have the present template and are available, and nothing else is left.
[[nodiscard]] bool is_complete(const deployment_state& state, appsv1::deployment_status status);

} // namespace troupe::policies::controllers
