#pragma once
#include "policies/scheduler/interface/pod_info.hpp"
#include <map>
#include <set>

namespace troupe::policies::scheduling {

/// The PodDisruptionBudgets of the cluster, as preemption needs them.
class disruption_budgets {
public:
  void put(const api::object& budget);
  void erase(const api::object_key& key) { all_.erase(key); }
  void clear() { all_.clear(); }

  /// Divides pods that are to be evicted together, in this order: those for which a budget has no room left go to the
  /// front. Gives their number.
  std::size_t violated_first(std::vector<pod_ptr>& victims) const;

private:
  struct budget {
    api::label_selector selector;
    std::int64_t allowed = 0;                   ///< `status.disruptionsAllowed`
    std::set<std::string, std::less<>> leaving; ///< pods whose eviction it has counted already
  };
  std::map<api::object_key, budget> all_;
};

} // namespace troupe::policies::scheduling
