#pragma once
#include "policies/apiserver/admission_policy/policy.hpp"

namespace troupe::policies::admission_policy {

/// `status.typeChecking` of a ValidatingAdmissionPolicy: what is wrong with its expressions for the types that its
/// rules name without wildcards, ten at most.
[[nodiscard]] json::object check_types(const json::object& spec, const schema::registry& types);

} // namespace troupe::policies::admission_policy
