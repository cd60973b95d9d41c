#pragma once
#include "policies/api/schema/registry.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

inline const api::group_resource validating_policies_type{"admissionregistration.k8s.io",
                                                          "validatingadmissionpolicies"};

/// Checks the types of a ValidatingAdmissionPolicy, once for each of its generations. `policy` may be null.
[[nodiscard]] plan plan_policy_status(const api::object_ptr& policy, const schema::registry& types);

} // namespace troupe::policies::controllers
