#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include <vector>

namespace troupe::policies::controllers {

/// The cluster roles that a change of one concerns: itself, and those that gather it or have gathered it. Null pointers
/// for "not there".
[[nodiscard]] std::vector<api::object_key> aggregated_by(const api::object_table& cluster_roles,
                                                         const api::object* before, const api::object* after);

/// Keeps the `rules` of a cluster role with an aggregation rule equal to those of the cluster roles that its selectors
/// choose: selector by selector, roles by name, every rule once.
[[nodiscard]] plan plan_role_aggregation(const api::object_table& cluster_roles, const api::object_key& key);

} // namespace troupe::policies::controllers
