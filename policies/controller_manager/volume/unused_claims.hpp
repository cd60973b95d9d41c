#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include <map>
#include <set>

namespace troupe::policies::controllers {

/// Maintains the `Unused` condition of PVCs. A PVC is in use while a pod that has not finished refers to it.
class unused_claims {
public:
  /// Returns the PVCs whose condition may change. One of the two pods may be null.
  [[nodiscard]] std::vector<api::object_key> pod_changed(const api::object_ptr& before, const api::object_ptr& after);
  [[nodiscard]] plan plan_condition(const api::object_table& claims, const api::object_table& pods,
                                    const api::object_key& key, api::time_point now) const;

private:
  [[nodiscard]] api::object_ptr find_user(const api::object& claim, const api::object_table& pods) const;

  std::map<api::object_key, std::set<std::string>> pods_by_claim_;
};

} // namespace troupe::policies::controllers
