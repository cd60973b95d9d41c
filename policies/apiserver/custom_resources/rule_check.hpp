#pragma once
#include "policies/api/status.hpp"
#include "policies/apiserver/custom_resources/structural.hpp"
#include "policies/apiserver/validation/field_path.hpp"

namespace troupe::policies::custom_resources {

/// Adds the rules in CEL that the value fails. `before` is what it was, or null. Rules are not run on values of the
/// wrong shape or size: where `out` has such complaints, it only says so.
void check_rules(api::field_errors& out, const validation::field_path& at, const json::value& value,
                 const json::value* before, const structural& of);

} // namespace troupe::policies::custom_resources
