#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/time.hpp"
#include "policies/framework/controller/plan.hpp"
#include <map>
#include <string>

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

} // namespace troupe::policies::controllers
