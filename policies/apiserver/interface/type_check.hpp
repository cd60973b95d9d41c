#pragma once
#include "policies/api/schema/registry.hpp"

namespace troupe::policies::admission_policy {

inline constexpr const char* group = "admissionregistration.k8s.io";
inline const api::group_resource validating_type{group, "validatingadmissionpolicies"},
    validating_bindings_type{group, "validatingadmissionpolicybindings"},
    mutating_type{group, "mutatingadmissionpolicies"}, mutating_bindings_type{group, "mutatingadmissionpolicybindings"};

/// `status.typeChecking` of a ValidatingAdmissionPolicy: what is wrong with its expressions for the types that its
/// rules name without wildcards, ten at most.
[[nodiscard]] api::json::object check_types(const api::json::object& spec, const schema::registry& types);

} // namespace troupe::policies::admission_policy
