#pragma once
#include "policies/apiserver/custom_resources/structural.hpp"
#include "policies/apiserver/validation/report.hpp"

namespace troupe::policies::custom_resources {

/// What keeps a schema from being structural, or is not supported in one.
void check_structure(validation::report& out, const validation::field_path& at, const structural& root);

/// What is wrong with the rules in CEL and with the defaults of a structural schema whose rules are compiled.
void check_rules_and_defaults(validation::report& out, const validation::field_path& at, const structural& root);

} // namespace troupe::policies::custom_resources
