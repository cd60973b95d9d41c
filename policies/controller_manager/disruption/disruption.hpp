#pragma once
#include "policies/api/object_table.hpp"
#include "policies/controller_manager/disruption/budget_tally.hpp"
#include "policies/framework/controller/plan.hpp"
#include <span>

namespace troupe::policies::controllers {

inline const api::group_resource budgets_type{"policy", "poddisruptionbudgets"};

/// One version of a custom resource that has the scale subresource.
struct scalable_type {
  api::group_version_kind gvk;
  std::vector<std::string> replicas_path;
  const api::object_table* objects = nullptr;
};

struct disruption_view {
  const api::object_table& budgets;
  const api::object_table& pods;
  // Who says how many pods there should be.
  const api::object_table& deployments;
  const api::object_table& replica_sets;
  const api::object_table& replication_controllers;
  const api::object_table& stateful_sets;
  std::span<const scalable_type> custom = {};
  budget_tally* tally = nullptr; ///< If set, it must have seen every change of `pods` and `budgets`.
};

/// Keeps the status of a PodDisruptionBudget, from which evictions take: how many pods are healthy, should be, and may
/// be disrupted now. A pod whose eviction was granted is not healthy any more, for two minutes or until it goes. If
/// pods have a controller whose size is not known, a share can't be told: then nothing may be disrupted, and the
/// condition DisruptionAllowed says why.
[[nodiscard]] plan plan_disruption_budget(const disruption_view& view, const api::object_key& key, api::time_point now);

/// Returns the queue key for a pod that has the condition DisruptionTarget but is not terminating, or else nothing.
/// For that key, `plan_disruption_budget` resets the condition after two minutes, because the deletion has failed.
[[nodiscard]] std::optional<api::object_key> disruption_target_key(const api::object& pod);

} // namespace troupe::policies::controllers
