#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

struct stateful_set_view {
  const api::object_table& stateful_sets;
  const api::object_table& pods;
  const api::object_table& claims;    ///< PersistentVolumeClaims
  const api::object_table& revisions; ///< ControllerRevisions
};

/// The next step towards the pods of an apps/v1 StatefulSet, each with a name, host name and claims of its own that
/// outlive it. With `OrderedReady` a pod is made when those before it are available, and the last one goes first and
/// alone; with `Parallel` all come and go at once. A rolling update replaces one pod at a time, the last one first and
/// none below the partition. A pod is only made when nothing has its name any more. Events: SuccessfulCreate,
/// SuccessfulDelete, SuccessfulUpdate, FailedCreate, FailedDelete, FailedUpdate, ConflictingController.
[[nodiscard]] plan plan_stateful_set(const stateful_set_view& view, const api::object_key& key, api::time_point now);

} // namespace troupe::policies::controllers
