#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/selector.hpp"
#include <map>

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

} // namespace troupe::policies::controllers
