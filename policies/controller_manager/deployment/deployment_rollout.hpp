#pragma once
#include "policies/controller_manager/deployment/deployment_state.hpp"

namespace troupe::policies::controllers {

/// The size that the strategy allows the new set to have next.
[[nodiscard]] std::int64_t new_set_size(const deployment_state& state);

/// One step of a rolling update: the new set up as far as maxSurge allows, else old sets down as far as maxUnavailable
/// allows, unhealthy pods first.
void roll(deployment_state& state);

/// Recreate, first half: all old sets to zero. True if there is something to scale down.
bool scale_down_old(deployment_state& state);

/// Whether the wanted size changed since the sets were scaled last.
[[nodiscard]] bool is_scaling(deployment_state& state);

/// Brings the sets to a new wanted size: one active set follows it, a finished rollout drops its old sets, and in the
/// middle of a rolling update all sets change in proportion to their size.
void scale(deployment_state& state);

/// Gives the set with the present template the newest revision, the deployment's annotations and its
/// `minReadySeconds`, and notes the revision and the finding in the deployment's status.
void sync_new_set(deployment_state& state);

/// Adds a set for the present template with the size that the strategy allows. Returns false if another ReplicaSet has
/// the name already (`taken`): then the status counts a collision and the next plan finds another name.
bool create_new_set(deployment_state& state, const std::function<bool(const std::string& name)>& taken,
                                  const std::vector<api::object_ptr>& orphans = {});

/// Sets that the history limit no longer covers: old, empty, observed, not being deleted; lowest revisions first.
[[nodiscard]] batch remove_old_sets(deployment_state& state);

} // namespace troupe::policies::controllers
