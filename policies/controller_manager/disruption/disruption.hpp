#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

inline const api::group_resource budgets_type{"policy", "poddisruptionbudgets"};

struct disruption_view {
  const api::object_table& budgets;
  const api::object_table& pods;
  // Who says how many pods there should be.
  const api::object_table& deployments;
  const api::object_table& replica_sets;
  const api::object_table& replication_controllers;
  const api::object_table& stateful_sets;
};

/// Whether the budget is for this pod: of its namespace, and selected.
[[nodiscard]] bool protects(const api::object& budget, const api::object& pod);

/// Keeps the status of a PodDisruptionBudget, from which evictions take: how many pods are healthy, should be, and may
/// be disrupted now. A pod whose eviction was granted is not healthy any more, for two minutes or until it goes. If
/// pods have a controller whose size is not known, a share can't be told: then nothing may be disrupted, and the
/// condition DisruptionAllowed says why.
[[nodiscard]] plan plan_disruption_budget(const disruption_view& view, const api::object_key& key, api::time_point now);

} // namespace troupe::policies::controllers
