#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

/// Makes the claims of a pod's ephemeral volumes, which belong to the pod and go with it. Events: FailedBinding.
[[nodiscard]] plan plan_ephemeral_claims(const api::object_table& pods, const api::object_table& claims,
                                         const api::object_key& key);

/// Whether one of the pod's volumes is ephemeral.
[[nodiscard]] bool has_ephemeral_volumes(const api::object& pod) noexcept;

} // namespace troupe::policies::controllers
