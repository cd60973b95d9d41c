#pragma once
#include "policies/api/object_table.hpp"
#include "policies/controller_manager/daemon_set/daemon_set_backoff.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

inline const api::group_resource daemon_sets_type{"apps", "daemonsets"};

struct daemon_set_view {
  const api::object_table& daemon_sets;
  const api::object_table& pods;
  const api::object_table& nodes;
  const api::object_table& revisions; ///< ControllerRevisions
};

/// The next step towards one pod of an apps/v1 DaemonSet on each node that it is for. Pods are pinned to their nodes
/// and placed there by the scheduler. Failed ones are replaced with growing pauses, which `backoff` remembers. An
/// update goes on when all nodes have their pod. Events: SuccessfulCreate, SuccessfulDelete, FailedCreate,
/// FailedDelete, FailedDaemonPod, SucceededDaemonPod, SelectingAll.
[[nodiscard]] plan plan_daemon_set(const daemon_set_view& view, const api::object_key& key, daemon_backoff& backoff,
                                   api::time_point now);

} // namespace troupe::policies::controllers
