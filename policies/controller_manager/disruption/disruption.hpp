#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/selector.hpp"
#include "policies/framework/controller/plan.hpp"
#include <map>
#include <span>

namespace troupe::policies::controllers {

/// The totals of the pods that a PodDisruptionBudget selects.
struct budget_pods {
  /// Reads all pods of the budget's namespace.
  budget_pods(const api::object& budget, const api::object_table& pods);
  /// Adds a pod, or removes it if `sign` is -1. Returns false and does nothing if the pod is not selected.
  bool add(const api::object_ptr& pod, std::int64_t sign);

  struct owner_group {
    std::int64_t count = 0;
    api::object_ptr example; ///< The first pod that was added. It may be gone.
  };
  api::label_selector selector;
  std::int64_t count = 0, healthy = 0;
  std::map<std::string, owner_group> by_controller; ///< Pods without a controller are one group.
};

/// Keeps the totals of each budget current from the changes of pods, so that a pass need not read the namespace.
class budget_tally {
public:
  [[nodiscard]] const budget_pods& pods_of(const api::object& budget, const api::object_table& pods);
  /// Call this when the budget's spec changes or the budget is deleted.
  void forget(const api::object_key& budget) { budgets_.erase(budget); }
  /// Returns the budgets that need a pass. `before` is null for a created pod, and `after` for a deleted pod.
  std::vector<api::object_key> pod_changed(const api::object_ptr& before, const api::object_ptr& after,
                                           const api::object_table& budgets);

private:
  std::map<api::object_key, budget_pods> budgets_;
};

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
