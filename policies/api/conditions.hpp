#pragma once
#include "policies/api/view.hpp"

namespace troupe::api {

/// Returns the condition with this type, or an absent view.
template <class Condition>
[[nodiscard]] Condition find_condition(list_view<Condition> conditions, std::string_view type) noexcept {
  return conditions.find_if([type](Condition condition) { return condition.type() == type; });
}

template <class Condition>
[[nodiscard]] bool is_condition_true(list_view<Condition> conditions, std::string_view type) noexcept {
  return find_condition(conditions, type).status() == "True";
}

} // namespace troupe::api
