#pragma once
#include "policies/api/json.hpp"
#include "policies/framework/components.hpp"
#include "policies/text/error.hpp"
#include <string_view>

/// Sets of components in JSON documents, and their relation to the roles of older releases.
namespace troupe::policies::joining {

using cluster::component;
using cluster::component_set;

/// Whether the set is exactly that of one or both roles. Older releases can express only such sets.
[[nodiscard]] bool is_role_placement(component_set components);
/// Returns the roles that equal the set. For any other set the list is empty, which older releases reject.
[[nodiscard]] api::json::array exact_roles(component_set components);
/// Returns the set for a flag or a table, with role names where possible: "worker,scheduler".
[[nodiscard]] std::string short_text(component_set components);
/// Returns the flag that selects the set: "--roles worker" or "--components dns".
[[nodiscard]] std::string placement_flag(component_set components);

[[nodiscard]] api::json::array component_names(component_set components);
/// Reads the list `key`, which may be missing. Unknown names are skipped.
[[nodiscard]] component_set components_at(const api::json::object& document, std::string_view key);
/// Like `components_at`, but fails unless the list has only placeable components and roles.
[[nodiscard]] error_or<component_set> parse_components_at(const api::json::object& document, std::string_view key);

} // namespace troupe::policies::joining
