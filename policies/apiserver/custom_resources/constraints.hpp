#pragma once
#include "policies/api/status.hpp"
#include "policies/apiserver/custom_resources/structural.hpp"
#include "policies/apiserver/validation/field_path.hpp"

namespace troupe::policies::custom_resources {

/// Adds what the value does not meet of the schema, its rules in CEL aside. `before` is what the value was, or null:
/// what an update leaves as it is stays valid when the schema becomes stricter.
void check_constraints(api::field_errors& out, const validation::field_path& at, const json::value& value,
                       const json::value* before, const structural& of);

/// Adds an error for each CEL rule that the value fails. `before` is the old value, or null. If `out` already has
/// errors about the type or size of values, this only reports that the rules were not run.
void check_rules(api::field_errors& out, const validation::field_path& at, const json::value& value,
                 const json::value* before, const structural& of);

} // namespace troupe::policies::custom_resources
