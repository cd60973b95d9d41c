#pragma once
#include "policies/api/json.hpp"
#include <string>

namespace troupe::policies::inspection {

/// What `why` examines for an object, and what it does not. Finding no reason says nothing about the second part.
struct check_scope {
  std::string checked, not_checked; ///< phrases that follow "Checked: " and "Not checked: "
  bool has_rules = false;           ///< there are rules for this kind, beyond those for all objects
};

[[nodiscard]] check_scope scope_of_checks(const api::json::object& object);

/// The lines that `troupe inspect why` prints when it has found no reason.
[[nodiscard]] std::string no_reasons_text(const api::json::object& object);

} // namespace troupe::policies::inspection
