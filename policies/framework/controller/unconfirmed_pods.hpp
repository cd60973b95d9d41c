#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include <map>
#include <random>

namespace troupe::policies::controllers {

/// Makes the creation of pods safe to retry. A request that times out can still take effect, and a retry with
/// `generateName` would then create a second pod. This class chooses the names, and reuses each until it is confirmed.
class unconfirmed_pods {
public:
  explicit unconfirmed_pods(std::uint64_t seed) : random_(seed) {}

  /// Names the pods that the plan creates. `pods` is the table that the plan was made from.
  void assign_names(const api::object_key& owner, plan& next, const api::object_table& pods);
  /// Call this when a pod is known to have been created.
  void confirm(const api::object_key& owner, const std::string& name);
  void forget(const api::object_key& owner) { prefix_by_name_.erase(owner); }

private:
  std::mt19937_64 random_;
  std::map<api::object_key, std::map<std::string, std::string>> prefix_by_name_; ///< By owner.
};

} // namespace troupe::policies::controllers
