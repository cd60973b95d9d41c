#pragma once
#include "policies/api/cli/text.hpp"

namespace troupe::policies::kubectl {

/// What `auth reconcile` must do to a role or a binding.
struct rbac_merge {
  std::string operation; ///< "create", "update", "recreate", or empty if nothing changes.
  json::value result;
  json::array added{}, removed{}; ///< Rules or subjects.
};
/// Returns the rules of the role `wanted` that the role `held` does not cover.
using rule_difference = json::array (*)(view held, view wanted);
/// `existing` is null if the object does not exist. With `remove_extra`, the result has only the wanted rules or
/// subjects.
[[nodiscard]] rbac_merge merge_rbac(view existing, json::value wanted, bool remove_extra, rule_difference uncovered);

} // namespace troupe::policies::kubectl
