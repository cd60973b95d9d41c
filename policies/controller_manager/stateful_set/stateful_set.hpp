#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/time.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/framework/controller/plan.hpp"
#include <cstdint>
#include <set>
#include <string>
#include <vector>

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

/// Between which revisions a StatefulSet is.
struct revision_choice {
  std::string current;         ///< name of the one that the pods had when the last rollout was complete
  std::string update;          ///< name of the one with the present template
  json::object current_template;
  std::int64_t collisions = 0; ///< `status.collisionCount` as it shall be
  /// To write before anything else: a new revision, or a new number for an old one that the set went back to.
  batch changes;
};
/// `revisions` are all of the cluster: names may be taken by those of others.
[[nodiscard]] revision_choice choose_revisions(const api::object& set, const std::vector<api::object_ptr>& own,
                                               const api::object_table& revisions,
                                               const std::vector<api::object_ptr>& pods = {});

/// The oldest revisions that `revisionHistoryLimit` no longer covers; those in use do not count.
[[nodiscard]] batch remove_old_revisions(const api::object& set, const std::vector<api::object_ptr>& own,
                                         const std::set<std::string, std::less<>>& in_use);

/// `status` of a StatefulSet with these pods. When all of them are ready and have the update revision, it becomes the
/// current one.
[[nodiscard]] json::object stateful_status(const api::object& set, const revision_choice& revisions,
                                           const std::vector<api::object_ptr>& pods, api::time_point now);

} // namespace troupe::policies::controllers
