#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/time.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/framework/controller/plan.hpp"
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace troupe::policies::controllers {

/// How fast failed pods are replaced where they fail again and again, as when a kubelet refuses them: the first at
/// once, then after 1 s, 2 s, 4 s, … 15 min. A place without failures for half an hour begins anew.
class daemon_backoff {
public:
  /// Zero if a failed pod of this place may be replaced now.
  [[nodiscard]] api::duration left(const std::string& place, api::time_point now) const;
  /// It is replaced now.
  void note(const std::string& place, api::time_point now);

private:
  struct entry {
    api::duration delay;
    api::time_point last;
  };
  std::map<std::string, entry> entries_;
};

inline const api::group_resource daemon_sets_type{"apps", "daemonsets"};

class daemon_index;

struct daemon_set_view {
  const api::object_table& daemon_sets;
  const api::object_table& pods;
  const api::object_table& nodes;
  const api::object_table& revisions; ///< ControllerRevisions
  daemon_index* index = nullptr;      ///< If set, it must have seen every change of `pods` and `nodes`.
};

/// The next step towards one pod of an apps/v1 DaemonSet on each node that it is for. Pods are pinned to their nodes
/// and placed there by the scheduler. Failed ones are replaced with growing pauses, which `backoff` remembers. An
/// update goes on when all nodes have their pod. Events: SuccessfulCreate, SuccessfulDelete, FailedCreate,
/// FailedDelete, FailedDaemonPod, SucceededDaemonPod, SelectingAll.
[[nodiscard]] plan plan_daemon_set(const daemon_set_view& view, const api::object_key& key, daemon_backoff& backoff,
                                   api::time_point now);

/// The revisions of a DaemonSet, seen from its present template.
struct daemon_revisions {
  std::string hash;                 ///< what the pods of the present template have as a label
  std::int64_t collisions = 0;      ///< `status.collisionCount` as it shall be
  std::vector<api::object_ptr> old; ///< those of other templates, oldest first
  /// To write before anything else: a new revision, or a new number for one that the set went back to; and of several
  /// with one template, all pods go to the newest before the others are removed.
  batch changes;
};
/// `own`: oldest first; `pods`: those of the set; `revisions`: all of the cluster.
[[nodiscard]] daemon_revisions daemon_revisions_of(const api::object& set, const std::vector<api::object_ptr>& own,
                                                   const std::vector<api::object_ptr>& pods,
                                                   const api::object_table& revisions);

/// Whether its owner has another revision with this template. Somebody may look at both until the set changes for
/// another reason: that they are merged at once surprises him.
[[nodiscard]] bool is_copy(const api::object& revision, const api::object_table& revisions);

/// The oldest ones that `revisionHistoryLimit` no longer covers and no pod has.
[[nodiscard]] batch remove_old_daemon_revisions(const api::object& set, const std::vector<api::object_ptr>& old,
                                                const std::vector<api::object_ptr>& pods);

} // namespace troupe::policies::controllers
