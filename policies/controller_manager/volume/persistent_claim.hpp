#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

/// The persistent volume controller: claims get volumes, and volumes follow their claims.
namespace troupe::policies::controllers {

struct storage_view {
  const api::object_table &claims, &volumes, &classes, &nodes;
};

/// What is to be done for a claim: finds or makes its volume, binds both, and says how it stands. Events:
/// FailedBinding, WaitForFirstConsumer, VolumeMismatch, ClaimLost, ClaimMisbound, and those of `provision`.
[[nodiscard]] plan plan_persistent_claim(const storage_view& view, const api::object_key& key, api::time_point now);

} // namespace troupe::policies::controllers
