#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include <map>
#include <set>

/// Claims and volumes stay while somebody uses them: a finalizer holds them. Admission gives it to new ones; these
/// plans give it to those from before, and take it away when the object is to go and nobody needs it any more.
namespace troupe::policies::controllers {

/// A claim is in use while a pod that has a node names it.
[[nodiscard]] plan plan_claim_protection(const api::object_table& claims, const api::object_table& pods,
                                         const api::object_key& key);
/// A volume is in use while it is bound to a claim.
[[nodiscard]] plan plan_volume_protection(const api::object_table& volumes, const api::object_key& key);

/// The claims that a pod names and those of its ephemeral volumes.
[[nodiscard]] std::vector<api::object_key> claims_of(const api::object& pod);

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
