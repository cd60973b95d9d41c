#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

inline const api::group_resource definitions_type{"apiextensions.k8s.io", "customresourcedefinitions"};

/// Gives a CustomResourceDefinition the names that no other one of its group has, and then says that it is established.
/// Servers serve it from the first of these two writes on, so that it is there when clients hear of the second.
[[nodiscard]] plan plan_definition_names(const api::object_table& definitions, const api::object_key& key,
                                         api::time_point now);

/// The definitions that wait for names which this one had or has.
[[nodiscard]] std::vector<api::object_key> waiting_for_names(const api::object_table& definitions,
                                                             const api::object& changed);

/// Removes the objects of a definition that is being deleted, then its finalizer. `objects` is null where it has none
/// of its own, because a built-in type has its name.
[[nodiscard]] plan plan_definition_removal(const api::object_table& definitions, const api::object_table* objects,
                                           const api::object_key& key, api::time_point now);

} // namespace troupe::policies::controllers
