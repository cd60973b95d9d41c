#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

struct resource_claims_view {
  const api::object_table &pods, &claims, &templates;
};

/// Makes a pod's ResourceClaims from their templates and names them in its status. Reserves allocated claims for a pod
/// that came to its node without the scheduler. Events: FailedResourceClaimCreation.
[[nodiscard]] plan plan_pod_resource_claims(const resource_claims_view& view, const api::object_key& pod);

/// Takes a claim from pods that have ended or are gone, and gives its devices back with the last one. Removes a claim
/// that was made for such a pod, and lets one go that is deleted and unused.
[[nodiscard]] plan plan_resource_claim(const resource_claims_view& view, const api::object_key& claim);

} // namespace troupe::policies::controllers
