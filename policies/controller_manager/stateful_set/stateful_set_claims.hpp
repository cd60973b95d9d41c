#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/framework/controller/plan.hpp"
#include <string>
#include <vector>

namespace troupe::policies::controllers {

using volumes::claims_type;

/// One pod of a StatefulSet as its claims see it.
struct claim_user {
  const api::object_ptr& set;
  std::int64_t ordinal = 0;
  api::object_ptr pod; ///< null if there is none yet
};

/// Whether a claim has the name of one that a pod of the set has, had or will have.
[[nodiscard]] bool is_claim_of(const api::object& set, std::string_view claim_name);

/// Creations of the claims that a pod needs and that are not there. Events: SuccessfulCreate, FailedCreate.
[[nodiscard]] batch missing_claims(const claim_user& user, const api::object_table& claims);

/// Why a pod must not be made yet; empty if nothing speaks against it. A claim that is going away is not the new pod's
/// claim: its data would go with it.
struct claim_obstacle {
  std::string reason;
  bool warn = false; ///< users should hear of it
};
[[nodiscard]] claim_obstacle obstacle_of(const claim_user& user, const api::object_table& claims);

/// Owner references that make claims go by `persistentVolumeClaimRetentionPolicy`: a claim that shall go with the set
/// belongs to the set, one that shall go because the set shrinks belongs to the pod that goes. Claims that others
/// control are left to them, with the event ConflictingController.
struct claim_ownership {
  batch changes;
  std::vector<event> events;
};
[[nodiscard]] claim_ownership own_claims(const claim_user& user, const api::object_table& claims);

} // namespace troupe::policies::controllers
